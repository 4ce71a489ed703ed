/** The list of what a continuous query's source has lost. It may overstate losses, but never omits one. Pure. */
import { nextTime } from '@tdnode/common';
import { NOT_DROPPED, WHOLE_SOURCE, type SourceLoss, type TimeRange } from '@tdnode/contracts';

/** A query reads its whole list every few seconds. */
const LOSSES_MAX = 1000;

/** Appends losses, and leaves out the earlier ones that they include, as a daily delete of old rows does. */
export function withLosses(
  earlier: readonly SourceLoss[],
  added: readonly SourceLoss[],
): SourceLoss[] {
  const others = earlier.filter((loss) => !added.some((one) => includes(one, loss)));
  return boundedLosses([...others, ...added]);
}

/** Cuts a range out of the losses. */
export function withoutRange(losses: readonly SourceLoss[], range: TimeRange): SourceLoss[] {
  const parts = losses.flatMap((loss) => [
    { ...loss, to: Math.min(loss.to, nextTime(range.from, -1)) },
    { ...loss, from: Math.max(loss.from, nextTime(range.to, 1)) },
  ]);
  return boundedLosses(parts.filter(({ from, to }) => from <= to));
}

/** Beyond the limit, the oldest losses become one of the whole source that encloses them. */
export function boundedLosses(losses: SourceLoss[]): SourceLoss[] {
  if (losses.length <= LOSSES_MAX) return losses;
  const merged = losses.length - LOSSES_MAX + 1;
  return [losses.slice(0, merged).reduce(enclosing), ...losses.slice(merged)];
}

function enclosing(one: SourceLoss, other: SourceLoss): SourceLoss {
  return {
    table: WHOLE_SOURCE,
    from: Math.min(one.from, other.from),
    to: Math.max(one.to, other.to),
    at: Math.max(one.at, other.at),
    dropId: NOT_DROPPED,
  };
}

function includes(outer: SourceLoss, inner: SourceLoss): boolean {
  // An undrop, or loading the rows again, would end both.
  if (outer.dropId !== NOT_DROPPED || outer.rows !== undefined) return false;
  if (outer.table !== WHOLE_SOURCE && outer.table !== inner.table) return false;
  return outer.from <= inner.from && outer.to >= inner.to && outer.at >= inner.at;
}
