/** The jobs that carry out the planner's splits: automatic ones, `balance database` and `alter database … vgroups`. */
import { ErrorCode, TaosError } from '@tdnode/common';
import {
  NO_SPLITS,
  Outlook,
  commit,
  dbByName,
  findVgroup,
  forecast,
  shownVgroups,
  splitsInto,
  spreadRecords,
  stateOf,
  type Context,
  type DbState,
} from '@tdnode/mnode';
import type { Job } from '../jobs.ts';
import { idOnIdleEngines } from './engine-choice.ts';
import { obstacleToSplit, splitVgroup, type SplitRequest } from './split.ts';

const POLL_MS = 100;

/** Makes the splits that the planner has found due. The moves that follow need no job. */
export function splitAutomatically(context: Context, job: Job, name: string): Promise<string> {
  const { planner } = context.cluster;
  const db = dbByName(context, name);
  return planner.splits.during(db, async () => {
    let next: number | undefined;
    try {
      return await makeDueSplits(context, job, db, (vgId) => (next = vgId));
    } catch (error) {
      // Nobody has asked for these splits, so a drop that makes them needless is no failure.
      const why = job.signal.aborted ? undefined : whyNeedless(context, db, next);
      if (why === undefined) throw error;
      return `no more splits, because ${why}`;
    }
  });
}

/** `onSplit` is called with the id of each vgroup before it is split. */
async function makeDueSplits(
  context: Context,
  job: Job,
  db: DbState,
  onSplit: (vgId: number) => void,
): Promise<string> {
  const { planner } = context.cluster;
  await untilMovesEnd(context, job, db.name);
  const layout = planner.layout();
  const rule = planner.splits.automaticRule(layout, db);
  const { splits, blocked } = forecast(layout, layout.database(db.name), rule);
  for (const [made, split] of splits.entries()) {
    // The operator may have turned splits off since the last one.
    const veto = planner.splits.vetoOn(db);
    if (veto !== undefined) return `splits: ${made} of ${splits.length}, because ${veto}`;
    onSplit(split.vgId);
    await skipToIdleEngines(context, db, split.replicas);
    await makePlannedSplit(context, job, split);
  }
  return `splits: ${splits.length}, because ${splits[0]?.reason ?? 'the load has changed'}${blockedText(blocked?.obstacle)}`;
}

function blockedText(obstacle: string | undefined): string {
  return obstacle === undefined ? '' : `; further splits are blocked: ${obstacle}`;
}

/** Makes a split for which the plan has found room. */
async function makePlannedSplit(context: Context, job: Job, split: SplitRequest): Promise<void> {
  try {
    await splitVgroup(context, job, split);
  } catch (error) {
    const hasNoPlace = error instanceof TaosError && error.code === ErrorCode.MND_NO_ENOUGH_DNODES;
    if (!hasNoPlace || job.doneBytes === 0) throw error;
    // The job's earlier copies may be counted twice: in their disks' reports, and as pending
    // copies. Wait until they are no longer pending, and try again.
    job.message = 'waiting for the dnodes to report their free space';
    await context.clock.sleep(context.cluster.planner.diskReportDelayMs);
    await splitVgroup(context, job, split);
  }
}

function whyNeedless(context: Context, db: DbState, vgId: number | undefined): string | undefined {
  const state = stateOf(context);
  if (state.dbs.get(db.name) !== db) return 'the database was dropped';
  if (vgId === undefined) return undefined;
  const place = findVgroup(state, vgId);
  return place === undefined ? `vgroup ${vgId} was dropped` : obstacleToSplit(place);
}

/** Makes a database spread, splits it as `explain balance` says, and waits for the planner's moves. */
export async function balanceDatabase(context: Context, job: Job, name: string): Promise<string> {
  const { cluster } = context;
  const { planner } = cluster;
  const db = dbByName(context, name);
  const { made, obstacle } = await planner.splits.during(db, async () => {
    const records = spreadRecords(db);
    if (records.length > 0) await commit(context, records);
    await untilMovesEnd(context, job, name);
    const layout = planner.layout();
    const { splits, blocked } = forecast(
      layout,
      layout.database(name),
      planner.splits.orderedRule(layout, db),
    );
    for (const split of splits) await makePlannedSplit(context, job, split);
    return { made: splits.length, obstacle: blocked?.obstacle };
  });
  return planner.ordering(db, async (order) => {
    for (;;) {
      await untilMovesEnd(context, job, name);
      const layout = planner.layout();
      const { moves, skew } = forecast(layout, layout.database(name), NO_SPLITS);
      // The order does not pass to a new database of the same name.
      if (dbByName(context, name) !== db) return `${name} was dropped meanwhile`;
      if (moves.length === 0) {
        const status = new Outlook(planner).statusOf(db);
        const ofStatus = status === 'even' ? '' : `; ${status}`;
        const remark = obstacle === undefined ? ofStatus : blockedText(obstacle);
        return `splits: ${made}, moves: ${order.moves}, skew of the busiest dnode: ${Number(skew.toFixed(2))}${remark}`;
      }
      job.message = `moves that wait for their turn: ${moves.length}`;
      cluster.wake();
      await context.clock.sleep(context.config.cluster.statusInterval * 1000);
    }
  });
}

/**
 * Splits the vgroups into pieces of similar load until there are `count`, or until each has one
 * table. It never merges. If only fewer splits fit, it makes those and then fails.
 */
export async function splitUntil(
  context: Context,
  job: Job,
  { name, count }: { readonly name: string; readonly count: number },
): Promise<string> {
  const { planner } = context.cluster;
  const db = dbByName(context, name);
  const obstacle = await planner.splits.during(db, async () => {
    const layout = planner.layout();
    const plan = splitsInto(layout, layout.database(name), count - shownVgroups(db).length);
    for (const split of plan.splits) await makePlannedSplit(context, job, split);
    return plan.obstacle;
  });
  const { length } = shownVgroups(dbByName(context, name));
  if (obstacle !== undefined)
    throw new TaosError(ErrorCode.MND_NO_ENOUGH_DNODES, undefined, {
      detail: `${name} has ${length} of ${count} vgroups, because ${obstacle}: free some space or add a dnode, and repeat the statement`,
    });
  const why = length > count ? ': vgroups are never merged' : ': it has too few tables for more';
  return `${name} has ${length} vgroups${length === count ? '' : why}`;
}

/** Throws if the job is killed or the database dropped. */
async function untilMovesEnd(context: Context, job: Job, name: string): Promise<void> {
  for (;;) {
    job.signal.throwIfAborted();
    const moving = dbByName(context, name).vgroups.find(({ move }) => move !== undefined);
    if (moving === undefined) return;
    job.message = `vgroup ${moving.vgId} is moving; see show cluster moves`;
    await context.clock.sleep(POLL_MS);
  }
}

/** Leaves vgroup ids unused, if the next one would share an engine thread while another is idle. */
async function skipToIdleEngines(
  context: Context,
  db: DbState,
  dnodeIds: readonly number[],
): Promise<void> {
  const hosts = dnodeIds.map((id) => ({
    engines: context.cluster.liveness.of(id).engines ?? 1,
    vgIds: db.vgroups.filter(({ replicas }) => replicas.includes(id)).map(({ vgId }) => vgId),
  }));
  const { nextVgId, nextUid } = stateOf(context);
  const vgId = idOnIdleEngines(nextVgId, hosts);
  if (vgId > nextVgId)
    await commit(context, [{ kind: 'reserveIds', db: '', nextVgId: vgId, nextUid }]);
}
