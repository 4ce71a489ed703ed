/** `alter local`, `alter dnode` and `kill`: statements that act on running processes. */
import {
  ErrorCode,
  SqlType,
  TaosError,
  invalidOperation,
  syntaxError,
  traitsOf,
} from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { AlterDnode, AlterLocal, Kill } from '@tdnode/sql';
import { requireSuperRight, type Context } from '../context.ts';
import { done } from './databases.ts';
import { balanceManually, requireDnode } from './dnodes.ts';
import { chooseLeader, setDrained } from './maintenance.ts';
import { renameDnode } from './rename-dnode.ts';

const NO_ROWS: AdminResult = {
  kind: 'rows',
  columns: [{ name: 'affected_rows', type: SqlType.INT, bytes: 4 }],
  batches: [],
};

/** The result of statements that return no row count in TDengine 2.1, and 0 in TDengine 3. */
export function emptyResult({ dialect }: Session): AdminResult {
  return traitsOf(dialect).hasRecordedCatalog ? done : NO_ROWS;
}

/** The client settings that `alter local` accepts, besides `keepColumnName`. */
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
/** The additional settings that `alter dnode` accepts. */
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
 * Only validates; the coordinator that received the statement applies it to its own settings. In
 * TDengine 2.1.2 these settings belonged to the client process. Here they affect a shared server's
 * log and its other clients, so the statement requires a super user.
 */
export function alterLocal(
  context: Context,
  { name, value }: AlterLocal,
  session: Session,
): AdminResult {
  const isSwitch = name === 'keepcolumnname' && isSwitchValue(value?.text);
  if (!isSwitch && (!localFlags.includes(name) || !isFlagValue(name, value?.text)))
    throw invalidOperation('invalid configure options or values', name);
  requireSuperRight(context, session);
  return emptyResult(session);
}

export async function alterDnode(
  context: Context,
  statement: AlterDnode,
  session: Session,
): Promise<AdminResult> {
  const { name, value } = statement;
  const isSwitch = name === 'monitor' && isSwitchValue(value?.text);
  const isDrain = (name === 'drain' || name === 'undrain') && value === undefined;
  const isClusterOption = isDrain || ['balance', 'endpoint', 'lead'].includes(name);
  const isCache = name === 'resetquerycache' && value === undefined;
  if (!isSwitch && !isClusterOption && !isCache && !isDnodeFlag(name, value?.text)) {
    throw invalidOperation(
      "invalid configure options or values, such as resetlog / debugFlag 135 / balance 'vnode:2-dnode:2' / monitor 1 ",
      name,
    );
  }
  requireSuperRight(context, session);
  const dnode = requireDnode(context, statement.dnode);
  // Stale cached metadata is detected on use, so there is nothing to reset.
  if (isCache) return emptyResult(session);
  if (isDrain) return setDrained(context, dnode.id, name === 'drain');
  if (name === 'lead') return chooseLeader(context, dnode.id, value?.text ?? '');
  if (name === 'balance') return balanceManually(context, dnode, value?.text ?? '');
  if (name === 'endpoint') return renameDnode(context, dnode, value?.text ?? '');
  await context.operations(dnode.id).setVariable({ name, value: value?.text });
  return emptyResult(session);
}

function isSwitchValue(text: string | undefined): boolean {
  return text === '0' || text === '1';
}

function isDnodeFlag(name: string, text: string | undefined): boolean {
  return (localFlags.includes(name) || serverFlags.includes(name)) && isFlagValue(name, text);
}

function isFlagValue(name: string, text: string | undefined): boolean {
  if (name === 'resetlog') return text === undefined;
  const value = Number(text);
  return Number.isInteger(value) && value >= flagRange[0] && value <= flagRange[1];
}

/** Ends a connection or a query on any dnode. Throws MND_INVALID_CONN_ID for an unknown id. */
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
  return emptyResult(session);
}
