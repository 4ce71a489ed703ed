/**
 * The planner's rule for rollups: it names, in each aggregate fragment, those that can answer it.
 * It runs on the finished plan, because a rollup's progress changes while a cached plan does not.
 * The vnode decides for each window whether its state is current.
 */
import { MS_PER_DAY, timeArithmetic } from '@tdnode/common';
import type { Fragment, RollupMeta, RollupRead, TimeRange } from '@tdnode/contracts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import type { Gather, PhysicalNode, PlanTarget, QueryPlan } from '../physical/nodes.ts';
import { MIN_TIME } from '../types/all-time.ts';
import type { PlanEnvironment, PlanTable } from '../types/metadata.ts';
import { alignedFrom } from './alignment.ts';
import { statesFor, windowOfRollup } from './fit.ts';
import { findFunction } from '../functions/table.ts';

/** Windows of a rollup whose raw rows have expired, and that a query needs but cannot use. */
export interface UnusedStates {
  readonly table: PlanTable;
  readonly rollup: RollupMeta;
  /** The starts of those windows. */
  readonly starts: TimeRange;
  readonly reason: string;
}

/** The rollups by database, and the statement's time. */
export interface RollupEnvironment extends Pick<PlanEnvironment, 'now' | 'precision'> {
  readonly rollups: (db: string) => readonly RollupMeta[];
}

/** What one rollup can do for one fragment. */
interface Candidate extends Pick<RollupRead, 'window'> {
  readonly rollup: RollupMeta;
  /** A string is the reason why it can do nothing. */
  readonly states: RollupRead['states'] | string;
  /** From this time on, its windows lie within those of the query. */
  readonly aligned: number;
}

type ScanFragment = Extract<Fragment, { scan: unknown }>;

const NOT_ALIGNED = "its windows do not consist of the rollup's";
const CUT_WINDOW = "its time range begins or ends within one of the rollup's windows";

/** Returns the plan with its rollups, and what its result lacks if those states exist. */
export function useRollups(
  plan: QueryPlan,
  environment: RollupEnvironment,
): { readonly plan: QueryPlan; readonly unused: readonly UnusedStates[] } {
  const unused: UnusedStates[] = [];
  const root = mapGathers(plan.root, (gather) => {
    const { table, targets } = gather;
    const fragment = targets[0]?.fragment;
    if (fragment === undefined || !('scan' in fragment)) return gather;
    const candidates = candidatesFor(fragment, table, environment);
    if (candidates.length === 0) return gather;
    unused.push(...unusedStates(fragment, table, candidates, environment));
    return { ...gather, targets: targets.map((target) => withRollups(target, candidates)) };
  });
  return { plan: { ...plan, root }, unused };
}

function mapGathers(node: PhysicalNode, map: (gather: Gather) => Gather): PhysicalNode {
  if (node.kind === 'gather') return map(node);
  if ('input' in node) return { ...node, input: mapGathers(node.input, map) };
  if ('left' in node)
    return { ...node, left: mapGathers(node.left, map), right: mapGathers(node.right, map) };
  if (node.kind === 'values') return node;
  return { ...node, inputs: node.inputs.map((input) => mapGathers(input, map)) };
}

/** The table's rollups, the coarsest first. */
function candidatesFor(
  fragment: ScanFragment,
  table: PlanTable,
  { rollups, now, precision }: RollupEnvironment,
): Candidate[] {
  const times = timeArithmetic(precision);
  const queried = fragment.kind === 'aggregate' ? fragment.window : undefined;
  const own = rollups(table.db).filter((one) => one.sourceUid === (table.schemaUid ?? table.uid));
  const candidates = own.map((rollup): Candidate => {
    const window = windowOfRollup(rollup, precision);
    const aligned = isIntervalWindow(queried)
      ? alignedFrom(queried, window, { nowMs: times.toMs(now), days: rollup.keepDays })
      : MIN_TIME;
    const states = aligned > now ? NOT_ALIGNED : statesFor(fragment, table, rollup);
    return { rollup, window, states, aligned };
  });
  const widthOf = ({ window }: Candidate): number => {
    const windows = windowCutter(window);
    const start = windows.first(now);
    return times.between(start, windows.end(start));
  };
  return candidates.sort((a, b) => widthOf(b) - widthOf(a));
}

function withRollups(target: PlanTarget, candidates: readonly Candidate[]): PlanTarget {
  const { vgId, fragment } = target;
  if (fragment.kind !== 'aggregate') return target;
  const rollups = candidates.flatMap(({ rollup, window, states }): RollupRead[] => {
    if (typeof states === 'string') return [];
    const { name, uid, sourceUid, sourceTagId, sourceFrom, progress } = rollup;
    const [, offset, history] = progress?.offsets.find(([id]) => id === vgId) ?? [];
    const computed =
      offset === undefined ? undefined : { before: progress!.completeBefore, offset, history };
    return [{ name, uid, sourceUid, sourceTagId, sourceFrom, window, states, computed }];
  });
  if (rollups.length === 0) return target;
  // It no longer equals the other fragments of its cached plan.
  const { shape: _shape, pieces, ...own } = fragment;
  // States and raw rows are read one after the other, so a table's windows come in no order.
  const unordered = pieces && { pieces: { ...pieces, order: undefined } };
  return { vgId, fragment: { ...own, ...unordered, windowLimit: undefined, rollups } };
}

/** For each rollup, the times that neither raw rows nor a finer rollup answer in its place. */
function unusedStates(
  fragment: ScanFragment,
  table: PlanTable,
  candidates: readonly Candidate[],
  { now, precision }: RollupEnvironment,
): UnusedStates[] {
  if (fragment.scan.from > fragment.scan.to || readsNewestRows(fragment, now)) return [];
  const times = timeArithmetic(precision);
  const ago = (days: number): number => times.fromMs(times.toMs(now) - days * MS_PER_DAY);
  const { scan } = fragment;
  const expiredBefore = ago(candidates[0]!.rollup.sourceKeepDays);
  const answersFrom = ({ rollup, states, aligned }: Candidate): number =>
    typeof states === 'string' ? Infinity : Math.max(aligned, ago(rollup.keepDays));
  const answeredFrom = Math.min(expiredBefore, ...candidates.map(answersFrom));
  const unused: UnusedStates[] = [];
  for (const { rollup, window, states } of candidates) {
    const from = Math.max(scan.from, ago(rollup.keepDays));
    const to = Math.min(scan.to, times.add(answeredFrom, -1));
    if (from > to) continue;
    const starts = { from: windowCutter(window).first(from), to };
    unused.push({
      table,
      rollup,
      starts,
      reason: typeof states === 'string' ? states : NOT_ALIGNED,
    });
  }
  for (const bound of [scan.from, times.add(Math.min(scan.to, now), 1)]) {
    const finest = candidates.findLast((one) => answersFrom(one) <= bound);
    if (finest === undefined || bound > now) continue;
    const start = windowCutter(finest.window).first(bound);
    if (start < bound && Math.max(start, scan.from) < expiredBefore)
      unused.push({
        table,
        rollup: finest.rollup,
        starts: { from: start, to: start },
        reason: CUT_WINDOW,
      });
  }
  return unused;
}

/** A query for current values has no lower bound, and yet does not ask for expired times. */
function readsNewestRows(fragment: ScanFragment, now: number): boolean {
  if (fragment.scan.to < now) return false;
  if (fragment.kind === 'rows')
    return fragment.descending && (fragment.limit ?? fragment.tableLimit) !== undefined;
  if (fragment.kind !== 'aggregate' || fragment.window !== undefined) return false;
  return fragment.functions.every(({ name }) => findFunction(name)!.order === 'newest');
}
