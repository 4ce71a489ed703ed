/** Where a continuous query begins or resumes. */
import { ErrorCode, MS_PER_DAY, TaosError, timeArithmetic } from '@tdnode/common';
import type { BoundQuery, QueryParts } from './bound-query.ts';
import { endOfTime } from './end-of-time.ts';
import { windowAfter, windowAt, windowFrom } from './schedule.ts';
import { lastTime } from './stream-reads.ts';

/** The first window to compute. */
export interface StreamStart {
  readonly next: number;
  /** Whether `next` is guessed from stored results, so that earlier windows may be incomplete. */
  readonly hasResults: boolean;
  /** Without stored progress, the windows from here on are compared, whatever results there are. */
  readonly unsureFrom?: number;
}

/** The start of the oldest window whose result is kept, or needed by a recursive rollup. */
export async function oldestKept({ parts }: BoundQuery): Promise<number> {
  const { definition, host, plan, planEnvironment } = parts;
  const { mnode, clock } = host.environment;
  const ownDays =
    definition.rollup?.keepDays ?? (await mnode.database(definition.db))?.options.keep[2] ?? 0;
  const keepDays = Math.max(ownDays, (await parts.dependentKeepDays?.()) ?? 0);
  const kept = timeArithmetic(planEnvironment.precision).fromMs(
    clock.now() - keepDays * MS_PER_DAY,
  );
  return windowAfter(plan.windows, kept);
}

/**
 * An ordinary query resumes after the last row of its result table, or begins with its history.
 * `completeBefore` is its stored progress.
 */
export async function streamStart(
  query: BoundQuery,
  completeBefore: number | undefined,
  signal: AbortSignal,
): Promise<StreamStart> {
  const { definition, reader, plan, planEnvironment, table } = query.parts;
  const { windows, from } = plan;
  const fillsHistory = definition.options?.fillsHistory ?? true;
  // Session, state and event windows do not start by the clock. So the cursor starts at the end of
  // time, and every row is handled as a late one.
  if (plan.rowWindows !== undefined) {
    const unsureFrom = fillsHistory ? -Infinity : planEnvironment.now;
    return { next: endOfTime(query.parts), hasResults: false, unsureFrom };
  }
  const since = fillsHistory
    ? (from ?? planEnvironment.now)
    : Math.max(from ?? -Infinity, planEnvironment.now);
  const created = windowAt(windows, since);
  const first =
    from === undefined && fillsHistory ? await query.firstRow(undefined, signal) : undefined;
  const begin = first === undefined ? created : Math.min(created, windows.first(first));
  const last = await lastTime(table.layout.meta, nowOf(query.parts), reader, signal);
  const afterLast = last === undefined ? -Infinity : windowAfter(windows, last);
  // With a trigger, the last row may be that of an open window.
  const writesOpen = definition.options?.maxDelayMs !== undefined;
  const resumed = writesOpen ? (completeBefore ?? afterLast) : afterLast;
  const next = Math.max(begin, await oldestKept(query), resumed);
  // The last row proves no progress if it may be an open window's, or if the result table has its
  // own layout and so may have had rows before the stream. All windows are then compared.
  const isSure = plan.isBasic && !writesOpen;
  return { next, hasResults: last !== undefined, ...(!isSure && { unsureFrom: begin }) };
}

/**
 * A rollup resumes exactly at its stored progress, because selects rely on that. Without stored
 * progress, it goes over all windows. A recursive rollup can get the windows before `wholeFrom`
 * only from its base, so this throws TaosError until the base has computed them.
 */
export async function rollupStart(
  query: BoundQuery,
  completeBefore: number | undefined,
  wholeFrom: number,
  signal: AbortSignal,
): Promise<StreamStart> {
  const { definition, host, plan } = query.parts;
  const { db, rollup } = definition;
  const end = windowAt(plan.windows, nowOf(query.parts));
  const all = { from: windowFrom(plan.windows, Math.max(0, await oldestKept(query))), end };
  const next = completeBefore ?? (await query.firstToRewrite(all, signal));
  if (rollup?.baseUid !== undefined && next < wholeFrom) {
    const base = await host.environment.mnode.feed.streamProgress({ db, uid: rollup.baseUid });
    // NaN means that it has no progress.
    const isReady = (base?.completeBefore ?? NaN) >= Math.min(wholeFrom, end);
    if (!isReady)
      throw new TaosError(ErrorCode.TSC_ACTION_IN_PROGRESS, undefined, {
        detail: 'it waits for the first pass of its base',
      });
  }
  return { next, hasResults: false };
}

/** The clock, as a stored time. */
export function nowOf({ host, planEnvironment }: QueryParts): number {
  return timeArithmetic(planEnvironment.precision).fromMs(host.environment.clock.now());
}
