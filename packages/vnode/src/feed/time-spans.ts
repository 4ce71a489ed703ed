/**
 * Summarizes the timestamps of written rows as a few spans (time ranges) that cover them.
 * Continuous queries recompute the windows that these spans touch.
 */
import { ticksPerSecond, timeArithmetic, type Precision, type SubmitGroup } from '@tdnode/common';
import type { TimeSpan } from '@tdnode/contracts';

const SPANS_MAX = 256;
/** Rows of one write that are this close count as one span. */
const NEAR_SECONDS = 60;

/**
 * Returns spans that cover the rows of one write. A late row among current ones gets its own span,
 * so that the windows between them are not recomputed.
 */
export function spansOf(
  group: Pick<SubmitGroup, 'ts' | 'tsMin' | 'tsMax'>,
  precision: Precision,
): TimeSpan[] {
  const { ts, tsMin, tsMax } = group;
  const times = timeArithmetic(precision);
  const near = NEAR_SECONDS * ticksPerSecond(precision);
  const whole = [{ from: tsMin, to: tsMax }];
  if (times.between(tsMin, tsMax) <= near) return whole;
  const spans: TimeSpan[] = [];
  let from = ts[0]!;
  let to = from;
  // Rows up to this time are known to be near `to`, which spares most of them the arithmetic.
  let reach = to;
  for (let row = 1; row < ts.length; row++) {
    const time = ts[row]!;
    if (time > reach) reach = times.add(to, near);
    if (time > to && time <= reach) to = time;
    else if (time < from && times.between(time, from) <= near) from = time;
    else if (time < from || time > to) {
      if (spans.push({ from, to }) > SPANS_MAX) return whole;
      from = to = reach = time;
    }
  }
  return [...spans, { from, to }];
}

/** Merges the nearest spans until at most `SPANS_MAX` remain. The result is ascending. */
export function joinSpans(spans: readonly TimeSpan[], precision: Precision): TimeSpan[] {
  const times = timeArithmetic(precision);
  let sorted = spans.toSorted((a, b) => a.from - b.from);
  for (let gap = ticksPerSecond(precision); ; gap *= 4) {
    const joined: TimeSpan[] = [];
    for (const span of sorted) {
      const last = joined.at(-1);
      if (last === undefined || times.between(last.to, span.from) > gap) joined.push(span);
      else if (span.to > last.to) joined[joined.length - 1] = { from: last.from, to: span.to };
    }
    if (joined.length <= SPANS_MAX) return joined;
    sorted = joined;
  }
}
