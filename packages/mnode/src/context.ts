/** The context of catalog statements, and `commit`, their only way to change the state. */
import type { VgroupPlace } from './cluster/view.ts';
import { ErrorCode, TaosError, invalidOperation, type ResourcePool } from '@tdnode/common';
import type {
  CacheService,
  DnodeOperations,
  ReadChange,
  SdbRecord,
  Session,
  StreamProgress,
  UserState,
  VnodeService,
} from '@tdnode/contracts';
import type { ClusterContext } from './cluster/cluster-context.ts';
import type { ClusterWork } from './cluster/cluster-work.ts';
import type { Cluster } from './cluster/cluster.ts';
import type { LocalRuns } from './cluster/assigned-work.ts';
import type { ChangeSender } from './delivery/change-sender.ts';
import type { DeliveryStage } from './delivery/delivery-state.ts';
import type { VgroupCommand } from './delivery/vnode-commands.ts';
import { findLogin, noSuchUser } from './rights/logins.ts';
import type { DbState } from './sdb/db-state.ts';
import { levelInForce, type SdbState } from './sdb/state.ts';

export interface Context extends ClusterContext {
  readonly sender: ChangeSender;
  readonly vnodes: VnodeService;
  readonly variables: () => readonly (readonly [name: string, value: string])[];
  readonly cluster: Cluster;
  /** Since when `tarbitrator` has been connected, or undefined if it is not. */
  readonly arbitratorSince: () => number | undefined;
  /** The connections and queries of all coordinators. */
  readonly work: ClusterWork;
  readonly operations: (dnodeId: number) => DnodeOperations;
  readonly caches: (dnodeId: number) => CacheService;
  /** Invalidates what selects have cached, after a change for which no sdb record is logged. */
  readonly invalidate: (change: ReadChange) => void;
  readonly streamRuns: LocalRuns<StreamProgress>;
  /** Pays for the memory of jobs. */
  readonly pool?: ResourcePool | undefined;
  /**
   * Archives a database's newest WAL, if it has an archive. A `last` step precedes a drop or a
   * rename. Never rejects, and waits only briefly.
   */
  readonly archiveNow: (db: string, kind: 'forced' | 'last') => Promise<void>;
  /** Whether a job or the WAL archive has yet to read a hidden vgroup. */
  readonly jobsNeed: (place: VgroupPlace) => boolean;
  /**
   * The outcome of the running statement. `isCommitted` is true if its latest proposal is
   * committed.
   */
  readonly outcome?: { isCommitted: boolean };
}

/**
 * Proposes at least one record and, once they are committed, sends vnodes the `commands` and the
 * table changes that follow from the records. A committed change stands: an unreachable vgroup
 * receives its part later, and its error is returned. It resolves when the table changes have
 * reached `stage`.
 */
export async function commit(
  context: Context,
  records: readonly SdbRecord[],
  commands: readonly VgroupCommand[] = [],
  stage: DeliveryStage = 'confirmed',
): Promise<readonly unknown[]> {
  const { sender, outcome } = context;
  if (outcome !== undefined) outcome.isCommitted = false;
  const reasons = await sender.commit(records, commands, stage);
  if (outcome !== undefined) outcome.isCommitted = true;
  return reasons;
}

export function stateOf(context: Pick<Context, 'sdb'>): SdbState {
  return context.sdb.state;
}

/** The ids of the other dnodes that have joined. */
export function otherDnodes(context: Context): number[] {
  const joined = [...stateOf(context).dnodes.values()].filter(({ hasJoined }) => hasJoined);
  return joined.map(({ id }) => id).filter((id) => id !== context.dnode.id);
}

/**
 * Returns the named database, or else the session's. Throws TSC_DB_NOT_SELECTED if there is no
 * name, and MND_DB_NOT_SELECTED if the database does not exist.
 */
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

/**
 * Like `requireDb`, for `show`. As in TDengine 2.1.2, a missing name also gives
 * MND_DB_NOT_SELECTED.
 */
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

/** Throws TSC_INVALID_OPERATION unless the cluster has the feature level that `what` needs. */
export function requireLevel(context: Context, level: number, what: string): void {
  const current = levelInForce(stateOf(context));
  if (current < level)
    throw invalidOperation(
      'the cluster is not upgraded yet',
      `${what} needs feature level ${level}, and the cluster has ${current}: upgrade all dnodes, and check maxFeatureLevel`,
    );
}

export function noSuchTable(name: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `there is no table ${name}`,
  });
}

/** A user or a limited token. Throws MND_INVALID_USER. */
export function requireUser(context: Context, name: string): UserState {
  const user = findLogin(stateOf(context), name);
  if (user === undefined) throw noSuchUser(name);
  return user;
}

/** Throws MND_NO_RIGHTS for everyone but super users. */
export function requireSuperRight(context: Context, session: Session): void {
  if (requireUser(context, session.user).privilege !== 'super') throw noRights(session);
}

export function noRights(session: Session): TaosError {
  return new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
    detail: `user ${session.user} does not have the required privilege`,
  });
}
