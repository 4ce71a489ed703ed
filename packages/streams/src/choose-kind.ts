import type { QueryParts } from './bound-query.ts';
import type { JobKind } from './job-kind.ts';
import { ClosedIntervalsKind } from './kind-closed-intervals.ts';
import { OpenIntervalsKind } from './kind-open-intervals.ts';
import { RollupKind } from './kind-rollup.ts';
import { RowWindowsKind } from './kind-row-windows.ts';
import { pollInterval } from './poll-interval.ts';

/** Creates the kind for one job. A rollup always has intervals, and no trigger. */
export function chooseKind({ definition, plan }: QueryParts): JobKind {
  if (definition.rollup !== undefined) return new RollupKind();
  if (plan.rowWindows !== undefined) return new RowWindowsKind();
  const maxDelayMs = definition.options?.maxDelayMs;
  if (maxDelayMs === undefined) return new ClosedIntervalsKind();
  return new OpenIntervalsKind(maxDelayMs, pollInterval(definition));
}
