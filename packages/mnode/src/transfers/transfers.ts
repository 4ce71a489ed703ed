/** Creates, pauses, resumes and drops transfers: sources and pipes. */
import { invalidOperation, sleep } from '@tdnode/common';
import { Level, type AdminResult, type Session, type TransferDefinition } from '@tdnode/contracts';
import {
  parseStored,
  type AlterTransfer,
  type CreateTransfer,
  type DropTransfer,
  type TransferKind,
} from '@tdnode/sql';
import { done } from '../catalog/databases.ts';
import { checkTableName } from '../catalog/tables.ts';
import {
  commit,
  requireDb,
  requireLevel,
  requireSuperRight,
  stateOf,
  type Context,
} from '../context.ts';
import { findTransfer, transferDefinitions } from '../sdb/state.ts';
import { newStored } from '../stored/new-stored.ts';
import { requireRemote } from '../stored/remotes.ts';
import { checkCopiedTables, checkPipeOptions } from './validate-pipe.ts';

const TRANSFERS_MAX = 256;
/** How long `pause` and `drop` wait for the dnode to report that the transfer has stopped. */
const STOP_WAIT_MS = 5000;
const STOP_POLL_MS = 25;

/**
 * Validates and stores a transfer; `text` is the SQL that it was parsed from. After
 * `restore statement` it is paused, and so needs neither its line in taos.cfg nor its supertable yet.
 */
export async function createTransfer(
  context: Context,
  statement: CreateTransfer,
  session: Session,
  text: string,
): Promise<AdminResult> {
  const { name, ifNotExists, origin } = statement;
  const kind: TransferKind = statement.kind === 'createPipe' ? 'pipe' : 'source';
  const state = stateOf(context);
  requireSuperRight(context, session);
  requireLevel(context, Level.transfers, `a ${kind}`);
  checkTableName(name);
  if (findTransfer(state, { kind, name }) !== undefined) {
    if (ifNotExists) return done;
    throw invalidOperation(`${kind} already exists`, `the cluster has a ${kind} ${name}`);
  }
  const db = requireDb(context, databaseOf(statement), session);
  const isPaused = origin !== undefined;
  if (!isPaused) requireRemoteOf(context, statement);
  if (statement.kind === 'createPipe') {
    checkPipeOptions(statement);
    if (!isPaused) checkCopiedTables(statement, db);
  }
  if (transferDefinitions(state).length >= TRANSFERS_MAX)
    throw invalidOperation(
      `too many ${kind}s`,
      `a cluster can have ${TRANSFERS_MAX} sources and pipes in all`,
    );
  const stored = newStored(context, statement, session, text);
  requireSuperRight(context, { ...session, user: stored.user });
  const transfer = { ...stored, kind, name, uid: state.nextUid, isPaused };
  await commit(context, [{ kind: 'putTransfer', db: db.name, transfer }]);
  return done;
}

/** Pauses or resumes a transfer. Repeating either is no error. */
export async function alterTransfer(
  context: Context,
  { what, name, isPaused }: AlterTransfer,
  session: Session,
): Promise<AdminResult> {
  requireSuperRight(context, session);
  const { db, uid } = requireTransfer(context, what, name);
  const transfer = { ...stateOf(context).dbs.get(db)!.transfers.get(uid)!, isPaused };
  if (!isPaused) requireRemoteOf(context, parseStored(transfer) as CreateTransfer);
  await commit(context, [{ kind: 'putTransfer', db, transfer }]);
  if (isPaused) await waitUntilStopped(context, uid);
  return done;
}

/** Removes a transfer. What it has written stays. */
export async function dropTransfer(
  context: Context,
  { what: kind, name, ifExists }: DropTransfer,
  session: Session,
): Promise<AdminResult> {
  requireSuperRight(context, session);
  if (ifExists && findTransfer(stateOf(context), { kind, name }) === undefined) return done;
  const { db, uid } = requireTransfer(context, kind, name);
  await commit(context, [{ kind: 'dropTransfer', db, uid }]);
  await waitUntilStopped(context, uid);
  return done;
}

/** Throws TSC_INVALID_OPERATION if there is none of this kind and name. */
export function requireTransfer(
  context: Context,
  kind: TransferKind,
  name: string,
): TransferDefinition {
  const found = findTransfer(stateOf(context), { kind, name });
  if (found !== undefined) return found;
  throw invalidOperation(`${kind} does not exist`, `there is no ${kind} ${name}`);
}

/** Keeps the client's next statement, such as a `delete` after `pause pipe`, from reaching the last run. */
async function waitUntilStopped({ cluster, transferRuns }: Context, uid: number): Promise<void> {
  for (let waited = 0; waited < STOP_WAIT_MS; waited += STOP_POLL_MS) {
    const { progress } = cluster.transfers.locate(uid, transferRuns);
    if (progress === undefined || progress.status === 'paused') return;
    await sleep(STOP_POLL_MS);
  }
}

function databaseOf(statement: CreateTransfer): string | undefined {
  if (statement.kind === 'createSource') return statement.into.db;
  const { source } = statement;
  return source.what === 'database' ? source.db : source.table.db;
}

function requireRemoteOf(context: Context, statement: CreateTransfer): void {
  if (statement.kind === 'createSource') requireRemote(context, 'mqttBroker', statement.broker);
  else requireRemote(context, 'pipeTarget', statement.target);
}
