/**
 * Makes a rename known to every dnode before it returns. Other changes need not wait for that,
 * because a vnode refuses rows for a dropped table or column. A renamed table keeps its uid, so its
 * vnode would accept rows that an outdated cache sends under the old name. A dnode that does not
 * respond is waited for until its lease has ended (`CacheLeases`).
 */
import { ErrorCode, TaosError, errorMessageOf, invalidOperation } from '@tdnode/common';
import { Level, MAX_CHANGES_KEPT, type CatalogChange } from '@tdnode/contracts';
import { isConnectionRefused } from '@tdnode/rpc';
import { otherDnodes, stateOf, type Context } from '../context.ts';
import { levelInForce } from '../sdb/state.ts';

/** A dnode that stops during a call breaks the connection, and refuses the next one. */
const ATTEMPTS = 2;
const EVERYTHING: CatalogChange = { db: '', table: undefined };

/**
 * Called before a rename. Waits until each dnode has responded or its cache lease has ended, so
 * that none still uses a name that is already free. Below `Level.cacheLeases`, it throws unless
 * each dnode responds or is known not to run.
 */
export async function requireReachableCaches(context: Context): Promise<void> {
  const failures = await sendToOthers(context, []);
  if (failures.length === 0) return;
  throw invalidOperation(
    'a dnode does not respond',
    `nothing was renamed, because a dnode might go on writing under the old name; try again when it is back or dropped, or the upgrade is complete. ${failures.join('; ')}`,
  );
}

/** Called after a rename is committed. Throws if a dnode may still use the old name. */
export async function invalidateCaches(
  context: Context,
  changes: readonly CatalogChange[],
): Promise<void> {
  const failures = await sendToOthers(
    context,
    changes.length > MAX_CHANGES_KEPT ? [EVERYTHING] : changes,
  );
  if (failures.length === 0) return;
  throw new TaosError(ErrorCode.MND_ACTION_IN_PROGRESS, undefined, {
    detail: `the rename is done, but a dnode may accept writes under the old name until it reaches the mnode again. ${failures.join('; ')}`,
  });
}

/** Returns a reason for each dnode that may go on without the changes. */
async function sendToOthers(
  context: Context,
  changes: readonly CatalogChange[],
): Promise<string[]> {
  const others = otherDnodes(context);
  if (levelInForce(stateOf(context)) >= Level.cacheLeases) {
    await Promise.all(others.map((id) => sendOrOutwait(context, id, changes)));
    return [];
  }
  const failures = await Promise.all(others.map((id) => send(context, id, changes)));
  return failures.filter((failure) => failure !== undefined);
}

/**
 * Sends the changes to a dnode, and waits until it confirms them or its current lease ends. A later
 * lease needs no wait, because the response that grants it includes the changes.
 */
async function sendOrOutwait(
  context: Context,
  dnodeId: number,
  changes: readonly CatalogChange[],
): Promise<void> {
  const remainingMs = context.cluster.cacheLeases.remainingMs(dnodeId);
  if (remainingMs === 0) return;
  const confirmed = new AbortController();
  void send(context, dnodeId, changes).then((failure) => failure ?? confirmed.abort());
  await context.clock.sleep(remainingMs, confirmed.signal);
}

async function send(
  context: Context,
  dnodeId: number,
  changes: readonly CatalogChange[],
): Promise<string | undefined> {
  for (let attempt = 1; ; attempt++) {
    try {
      await context.caches(dnodeId).invalidate(changes);
      return undefined;
    } catch (error) {
      // A dnode that is not running has no caches.
      if (isConnectionRefused(error)) return undefined;
      if (attempt === ATTEMPTS) return `Dnode ${dnodeId}: ${errorMessageOf(error)}`;
    }
  }
}
