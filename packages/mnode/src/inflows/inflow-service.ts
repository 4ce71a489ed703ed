/** The handlers of `inflowCalls`. */
import { invalidOperation } from '@tdnode/common';
import {
  Level,
  type Inflow,
  type InflowStatus,
  type PipeOrigin,
  type Service,
  type inflowCalls,
} from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { requireOwnPrefix } from '../pipes/own-prefix.ts';
import { endOf } from '../pipes/pipe-end.ts';
import type { DbState } from '../sdb/db-state.ts';

/** A running pipe saves its progress far more often. */
const LIVE_MS = 60_000;
/** The limit of what senders store in one database, counting `ENTRY_BYTES` per pipe and origin. */
const INFLOW_BYTES_MAX = 16 * 1024 * 1024;
const ENTRY_BYTES = 2048;

const NO_INFLOW: Inflow = { run: 0, savedAt: 0, origins: [], progress: new Uint8Array(0) };

/** Like all handlers of the feed, these may read uncommitted state. */
export function inflowService(context: Context): Service<typeof inflowCalls> {
  const named = (db: string): DbState => dbByName(context, db);
  return {
    inflow: async ({ db, key }) => statusOf(context, named(db), key),
    openInflow: async ({ db, key, resets }) => {
      const old = named(db).feed.inflows.get(key) ?? NO_INFLOW;
      // The time keeps the runs distinct when the database is dropped or restored.
      const run = Math.max(old.run + 1, context.clock.now());
      const { progress } = resets ? NO_INFLOW : old;
      return putInflow(context, named(db), key, { ...old, run, progress });
    },
    saveInflow: async ({ db, key, problem, lagMs, ...inflow }) => {
      if (named(db).feed.inflows.get(key)?.run !== inflow.run)
        return statusOf(context, named(db), key);
      const savedAt = context.clock.now();
      const hasOwners = stateOf(context).featureLevel >= Level.pipeIds;
      requireOwnPrefix(inflow.origins, originsOf(named(db), savedAt), { hasOwners });
      const report =
        stateOf(context).featureLevel >= Level.inflows
          ? { ...(problem !== undefined && { problem }), ...(lagMs !== undefined && { lagMs }) }
          : {};
      return putInflow(context, named(db), key, { ...inflow, ...report, savedAt });
    },
  };
}

/** What all pipes bring to a database. */
export function originsOf(db: DbState, now: number): PipeOrigin[] {
  return [...db.feed.inflows.values()].flatMap(({ origins, savedAt }) =>
    origins.map((one) => ({ ...one, isLive: one.isLive && now - savedAt < LIVE_MS })),
  );
}

function statusOf(context: Context, db: DbState, key: string): InflowStatus {
  const { run, progress } = db.feed.inflows.get(key) ?? NO_INFLOW;
  const [id, , prefix] = JSON.parse(key) as unknown[];
  const hasOtherSender = [...db.feed.inflows.keys()]
    .map((other) => JSON.parse(other) as unknown[])
    .some((other) => other[0] !== id && other[2] === prefix);
  return { target: endOf(context, db), run, progress, hasOtherSender };
}

async function putInflow(
  context: Context,
  db: DbState,
  key: string,
  inflow: Inflow,
): Promise<InflowStatus> {
  let bytes = sizeOf(inflow);
  for (const [otherKey, other] of db.feed.inflows) if (otherKey !== key) bytes += sizeOf(other);
  if (bytes > INFLOW_BYTES_MAX)
    throw invalidOperation(
      'too many pipes',
      `the positions of the ${db.feed.inflows.size} pipes into ${db.name} would exceed ${INFLOW_BYTES_MAX} bytes`,
    );
  await commit(context, [{ kind: 'putInflow', db: db.name, key, inflow }]);
  return { ...statusOf(context, db, key), run: inflow.run, progress: inflow.progress };
}

function sizeOf({ origins, progress }: Inflow): number {
  return (1 + origins.length) * ENTRY_BYTES + progress.length;
}
