/** Where a continuous query begins or resumes. */
import { ErrorCode, MS_PER_DAY, TaosError, timeArithmetic } from '@tdnode/common';
import type { BoundQuery, QueryParts } from './bound-query.ts';
import { windowAfter, windowAt, windowFrom } from './schedule.ts';
import { firstTime, lastTime } from './stream-reads.ts';

/** The first window to compute. */
export interface StreamStart {
  readonly next: number;
  /** Whether `next` is guessed from stored results, so that earlier windows may be incomplete. */
  readonly hasResults: boolean;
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

/** An ordinary query resumes after the last row of its result table, or begins with its history. */
export async function streamStart(query: BoundQuery, signal: AbortSignal): Promise<StreamStart> {
  const { definition, select, reader, plan, planEnvironment, table } = query.parts;
  const { windows, from } = plan;
  const fillsHistory = definition.options?.fillsHistory ?? true;
  const since = fillsHistory
    ? (from ?? planEnvironment.now)
    : Math.max(from ?? -Infinity, planEnvironment.now);
  const created = windowAt(windows, since);
  const first =
    from === undefined && fillsHistory ? await firstTime(select, reader, signal) : undefined;
  const begin = first === undefined ? created : Math.min(created, windows.first(first));
  const last = await lastTime(table.layout.meta, nowOf(query.parts), reader, signal);
  const resumed = last === undefined ? -Infinity : windowAfter(windows, last);
  const next = Math.max(begin, await oldestKept(query), resumed);
  return { next, hasResults: last !== undefined };
}

/**
 * Queries rely on a rollup's stored progress, so it resumes exactly there. Without one it goes over
 * all windows. Throws TaosError while a base that alone has the windows before `wholeFrom` is not ready.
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

function nowOf({ host, planEnvironment }: QueryParts): number {
  return timeArithmetic(planEnvironment.precision).fromMs(host.environment.clock.now());
}
