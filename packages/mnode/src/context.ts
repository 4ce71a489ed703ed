/** What the statements of the catalog work with, and the one way in which they change it. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type {
  DnodeOperations,
  ImageService,
  SdbRecord,
  Session,
  UserState,
  VnodeService,
} from '@tdnode/contracts';
import type { ClusterContext } from './cluster/cluster-context.ts';
import type { ClusterWork } from './cluster/cluster-work.ts';
import type { Cluster } from './cluster/cluster.ts';
import type { StreamRuns } from './cluster/stream-runs.ts';
import type { ChangeSender } from './delivery/change-sender.ts';
import type { VgroupCommand } from './delivery/vnode-commands.ts';
import type { DbState } from './sdb/db-state.ts';
import type { SdbState } from './sdb/state.ts';

export interface Context extends ClusterContext {
  readonly sender: ChangeSender;
  readonly vnodes: VnodeService;
  readonly variables: () => readonly (readonly [name: string, value: string])[];
  readonly cluster: Cluster;
  /** Since when `tarbitrator` is connected; undefined: it is not. */
  readonly arbitratorSince: () => number | undefined;
  /** Connections and statements, as coordinators know them. */
  readonly work: ClusterWork;
  readonly operations: (dnodeId: number) => DnodeOperations;
  readonly streamRuns: StreamRuns;
  readonly images: (dnodeId: number) => ImageService;
  /** Archives a database's newest WAL, if it has an archive, before its vnodes close. Never rejects, and waits only briefly. */
  readonly archiveNow: (db: string) => Promise<void>;
  /** Of the statement under way. `isAgreed`: what it changed is the cluster's for ever, and nothing came after that. */
  readonly outcome?: { isAgreed: boolean };
}

/**
 * Logs records (at least one); when they are on disk, sends vnodes the `commands` and the changes of tables that follow from the
 * records. What is on disk is done: a vgroup that cannot be reached gets its part later, and the reasons are returned.
 * `rowsFollow`: see `MnodeService.ensureChildTables`.
 */
export async function commit(
  context: Context,
  records: readonly SdbRecord[],
  commands: readonly VgroupCommand[] = [],
  rowsFollow = false,
): Promise<readonly unknown[]> {
  const { sender, outcome } = context;
  if (outcome !== undefined) outcome.isAgreed = false;
  const reasons = await sender.commit(records, commands, rowsFollow);
  if (outcome !== undefined) outcome.isAgreed = true;
  return reasons;
}

export function stateOf(context: Pick<Context, 'sdb'>): SdbState {
  return context.sdb.state;
}

/** The database a name belongs to; throws 535 when none is meant, 896 when there is none of that name. */
export function requireDb(context: Context, name: string | undefined, session: Session): DbState {
  const db = name ?? session.db;
  if (db === undefined)
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
      detail: 'no database is in use; name one: db.table',
    });
  const state = stateOf(context).dbs.get(db);
  if (state === undefined)
    throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
      detail: `there is no database ${db}`,
    });
  return state;
}

/** The database whose tables, stables or vgroups are shown: in 2.1.2 the mnode misses it, and says 896 where none is meant too. */
export function requireShownDb(
  context: Context,
  name: string | undefined,
  session: Session,
): DbState {
  if ((name ?? session.db) !== undefined) return requireDb(context, name, session);
  throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
    detail: 'no database is in use; name one: show db.tables',
  });
}

export function noSuchTable(name: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `there is no table ${name}`,
  });
}

export function requireUser(context: Context, name: string): UserState {
  const user = stateOf(context).users.get(name);
  if (user === undefined)
    throw new TaosError(ErrorCode.MND_INVALID_USER, undefined, {
      detail: `there is no user ${name}`,
    });
  return user;
}

/** Throws 771 for everyone but super users. */
export function requireSuperRight(context: Context, session: Session): void {
  if (requireUser(context, session.user).privilege !== 'super') throw noRights(session);
}

export function noRights(session: Session): TaosError {
  return new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
    detail: `user ${session.user} does not have the required privilege`,
  });
}
