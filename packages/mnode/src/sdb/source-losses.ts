/** The list of what a continuous query's source has lost. It may overstate losses, but never omits one. Pure. */
import { nextTime } from '@tdnode/common';
import { NOT_DROPPED, WHOLE_SOURCE, type SourceLoss, type TimeRange } from '@tdnode/contracts';

/** A query reads its whole list every few seconds. */
const LOSSES_MAX = 1000;
/** So many of the last deletes leave the losses that they include in the list, for the case that they are undone. */
const SEPARATE_DELETES = 10;

/** Appends losses, and leaves out the earlier ones that they include, as a daily delete of old rows does. */
export function withLosses(
  earlier: readonly SourceLoss[],
  added: readonly SourceLoss[],
): SourceLoss[] {
  const final = added.filter(({ undoId }) => undoId === undefined);
  const all = [...earlier.filter((loss) => !final.some((one) => includes(one, loss))), ...added];
  const undoIds = [...new Set(all.flatMap(({ undoId }) => undoId ?? []))];
  const absorbing = all.length > LOSSES_MAX ? undoIds : undoIds.slice(0, -SEPARATE_DELETES);
  return boundedLosses(absorbed(all, new Set(absorbing)));
}

/** Lets the losses of these changes replace the earlier ones that they include. An undo then no longer ends them. */
function absorbed(losses: readonly SourceLoss[], undoIds: ReadonlySet<number>): SourceLoss[] {
  let kept: SourceLoss[] = [];
  for (const loss of losses) {
    const { undoId, ...final } = loss;
    const isIncluded = (one: SourceLoss): boolean => includes(loss, one);
    if (undoId !== undefined && undoIds.has(undoId) && kept.some(isIncluded))
      kept = [...kept.filter((one) => !isIncluded(one)), final];
    else kept.push(loss);
  }
  return kept;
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
