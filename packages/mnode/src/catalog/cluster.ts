/** Settings of running programs, running work. */
import { ErrorCode, SqlType, TaosError, invalidOperation, syntaxError } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { AlterDnode, AlterLocal, Kill } from '@tdnode/sql';
import { requireSuperRight, type Context } from '../context.ts';
import { balanceByHand, requireDnode } from './dnodes.ts';
import { renameDnode } from './rename-dnode.ts';

/** The answer of statements that do not even count rows. */
export const nothing: AdminResult = {
  kind: 'rows',
  columns: [{ name: 'affected_rows', type: SqlType.INT, bytes: 4 }],
  batches: [],
};

/** Settings that `alter local` takes: the client's. */
const localFlags = [
  'resetlog',
  'debugflag',
  'rpcdebugflag',
  'tmrdebugflag',
  'cdebugflag',
  'udebugflag',
  'qdebugflag',
  'jnidebugflag',
  'odbcdebugflag',
];
/** Settings that only `alter dnode` takes besides. */
const serverFlags = [
  'mdebugflag',
  'ddebugflag',
  'sdebugflag',
  'sdbdebugflag',
  'vdebugflag',
  'tsdbdebugflag',
  'wdebugflag',
  'httpdebugflag',
  'mqttdebugflag',
  'monitordebugflag',
  'mondebugflag',
  'cqdebugflag',
];
const flagRange = [0, 255] as const;

/**
 * Checked here, done by the coordinator that was asked: its own settings are meant. They are those of a server with everybody's
 * log, where in 2.1.2 they were those of the client's own process: so the right is another one.
 */
export function alterLocal(
  context: Context,
  { name, value }: AlterLocal,
  session: Session,
): AdminResult {
  if (!localFlags.includes(name) || !isFlagValue(name, value?.text))
    throw invalidOperation('invalid configure options or values', name);
  requireSuperRight(context, session);
  return nothing;
}

export async function alterDnode(
  context: Context,
  statement: AlterDnode,
  session: Session,
): Promise<AdminResult> {
  const { name, value } = statement;
  const isSwitch = name === 'monitor' && (value?.text === '0' || value?.text === '1');
  const isOfCluster = name === 'balance' || name === 'endpoint';
  const isCache = name === 'resetquerycache' && value === undefined;
  if (!isSwitch && !isOfCluster && !isCache && !isDnodeFlag(name, value?.text)) {
    throw invalidOperation(
      "invalid configure options or values, such as resetlog / debugFlag 135 / balance 'vnode:2-dnode:2' / monitor 1 ",
      name,
    );
  }
  requireSuperRight(context, session);
  const dnode = requireDnode(context, statement.dnode);
  // Metadata that is out of date is noticed by whoever uses it: there is nothing to reset.
  if (isCache) return nothing;
  if (name === 'balance') return balanceByHand(context, dnode, value?.text ?? '');
  if (name === 'endpoint') return renameDnode(context, dnode, value?.text ?? '');
  await context.operations(dnode.id).setVariable({ name, value: value?.text });
  return nothing;
}

function isDnodeFlag(name: string, text: string | undefined): boolean {
  return (localFlags.includes(name) || serverFlags.includes(name)) && isFlagValue(name, text);
}

function isFlagValue(name: string, text: string | undefined): boolean {
  if (name === 'resetlog') return text === undefined;
  const value = Number(text);
  return Number.isInteger(value) && value >= flagRange[0] && value <= flagRange[1];
}

/** Ends a connection or a query, on whichever dnode it is; 782 for an id that nobody has. */
export async function kill(
  context: Context,
  statement: Kill,
  session: Session,
): Promise<AdminResult> {
  const { what, id } = statement;
  const isPair = /^\d+:\d+$/.test(id);
  if (!isPair && (what !== 'connection' || !/^\d+$/.test(id)))
    throw syntaxError(`${id} is not a valid ${what} id`, statement.start);
  requireSuperRight(context, session);
  const [connectionId = 0, number] = id.split(':').map(Number);
  if (!(await context.work.kill(connectionId, what === 'query' ? number : undefined)))
    throw new TaosError(ErrorCode.MND_INVALID_CONN_ID, undefined, { detail: id });
  return nothing;
}
