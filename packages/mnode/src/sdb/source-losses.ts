/**
 * The list of what a continuous query's source has lost. It may overstate losses, but never omits
 * one. Pure.
 *
 * For example, a nightly job deletes all rows older than 30 days. Each delete's loss includes the
 * one before, and replaces it, so the list stays short. But a delete that can be undone replaces
 * nothing at first: its undo would end its loss, and the earlier ones must then still be there.
 */
import { isSameValue, nextTime } from '@tdnode/common';
import { NOT_DROPPED, WHOLE_SOURCE, type SourceLoss, type TimeRange } from '@tdnode/contracts';
import { LossIndex } from './loss-index.ts';

/** Limits the list, because a query reads all of it every few seconds. */
const LOSSES_MAX = 1000;
/**
 * The losses of this many recent undoable deletes do not replace the losses that they include, so
 * that undoing one leaves the earlier losses intact.
 */
const SEPARATE_DELETES = 10;

/**
 * Appends losses, and leaves out the earlier ones that they include, as a daily delete of old rows does.
 * The work is about linear in the length of the list, since every mnode does this for every delete.
 */
export function withLosses(
  earlier: readonly SourceLoss[],
  added: readonly SourceLoss[],
): SourceLoss[] {
  const all = [...withoutIncluded(earlier, added), ...added];
  const undoIds = undoIdsOf(all);
  const oldIds = new Set(all.length > LOSSES_MAX ? undoIds : undoIds.slice(0, -SEPARATE_DELETES));
  // The losses of these changes have already replaced all that they include.
  const settledIds = new Set(undoIdsOf(earlier).slice(0, -SEPARATE_DELETES));
  const firstAdded = all.length - added.length;
  const isAbsorbing = ({ undoId }: SourceLoss, at: number): boolean =>
    undoId !== undefined && oldIds.has(undoId) && (at >= firstAdded || !settledIds.has(undoId));
  return boundedLosses(absorbed(all, isAbsorbing));
}

/** The changes that have caused these losses and can be undone, the oldest first. */
function undoIdsOf(losses: readonly SourceLoss[]): number[] {
  const ids = new Set<number>();
  for (const { undoId } of losses) if (undoId !== undefined) ids.add(undoId);
  return [...ids];
}

/**
 * Leaves out the earlier losses that an added one includes, unless an undo could end the added one.
 */
function withoutIncluded(
  earlier: readonly SourceLoss[],
  added: readonly SourceLoss[],
): SourceLoss[] {
  const index = new LossIndex(earlier);
  const included = new Set<number>();
  for (const loss of added.filter(({ undoId }) => undoId === undefined))
    for (const at of index.candidatesFor(loss)) if (includes(loss, earlier[at]!)) included.add(at);
  return earlier.filter((_, at) => !included.has(at));
}

/**
 * Lets the chosen losses replace the earlier ones that they include. A loss that has replaced
 * another drops its `undoId`, because an undo would otherwise end both.
 */
function absorbed(
  losses: readonly SourceLoss[],
  isAbsorbing: (loss: SourceLoss, at: number) => boolean,
): SourceLoss[] {
  const index = new LossIndex(losses);
  const kept: (SourceLoss | undefined)[] = [...losses];
  losses.forEach((loss, own) => {
    if (!isAbsorbing(loss, own)) return;
    const { undoId, ...final } = loss;
    for (const at of index.candidatesFor(loss)) {
      const other = at < own ? kept[at] : undefined;
      if (other === undefined || other.undoId === undoId || !includes(loss, other)) continue;
      kept[at] = undefined;
      kept[own] = final;
    }
  });
  return kept.filter((loss) => loss !== undefined);
}

/** Cuts a range out of the losses. */
export function withoutRange(losses: readonly SourceLoss[], range: TimeRange): SourceLoss[] {
  const parts = losses.flatMap((loss) => [
    { ...loss, to: Math.min(loss.to, nextTime(range.from, -1)) },
    { ...loss, from: Math.max(loss.from, nextTime(range.to, 1)) },
  ]);
  return boundedLosses(parts.filter(({ from, to }) => from <= to));
}

/**
 * Shortens a list to `LOSSES_MAX` by replacing several losses with one that encloses them. It first
 * merges those of the same statement and partition, which loses little precision, and then the
 * oldest.
 */
export function boundedLosses(all: SourceLoss[]): SourceLoss[] {
  if (all.length <= LOSSES_MAX) return all;
  const losses = withStatementsMerged(all);
  if (losses.length <= LOSSES_MAX) return losses;
  const merged = losses.length - LOSSES_MAX + 1;
  return [losses.slice(0, merged).reduce(enclosing), ...losses.slice(merged)];
}

function withStatementsMerged(losses: readonly SourceLoss[]): SourceLoss[] {
  const merged: SourceLoss[] = [];
  for (const loss of losses) {
    const last = merged.at(-1);
    const isAlike = loss.uids !== undefined && last?.at === loss.at && haveSameTags(last, loss);
    merged.push(isAlike ? enclosing(merged.pop()!, loss) : loss);
  }
  return merged;
}

function enclosing(one: SourceLoss, other: SourceLoss): SourceLoss {
  const { tags, undoId } = one;
  return {
    table: WHOLE_SOURCE,
    ...spanOfBoth(one, other),
    at: Math.max(one.at, other.at),
    dropId: NOT_DROPPED,
    ...(undoId !== undefined && undoId === other.undoId && { undoId }),
    ...(one.uids && other.uids && { uids: spanOfBoth(one.uids, other.uids) }),
    ...(tags && haveSameTags(one, other) && { tags }),
  };
}

function spanOfBoth(one: TimeRange, other: TimeRange): TimeRange {
  return { from: Math.min(one.from, other.from), to: Math.max(one.to, other.to) };
}

function encloses(outer: TimeRange, inner: TimeRange | undefined): boolean {
  return inner !== undefined && outer.from <= inner.from && outer.to >= inner.to;
}

function haveSameTags({ tags }: SourceLoss, { tags: others }: SourceLoss): boolean {
  if (tags === undefined || tags.length !== others?.length) return tags === others;
  return tags.every(({ value }, at) => isSameValue(value, others[at]!.value));
}

function includes(outer: SourceLoss, inner: SourceLoss): boolean {
  // A loss that can end, by an undrop or by loading its rows again, must not replace another, since
  // that would end with it.
  if (outer.dropId !== NOT_DROPPED || outer.rows !== undefined) return false;
  if (outer.table !== WHOLE_SOURCE && outer.table !== inner.table) return false;
  if (outer.uids !== undefined && !encloses(outer.uids, inner.uids)) return false;
  if (outer.tags !== undefined && !haveSameTags(outer, inner)) return false;
  return encloses(outer, inner) && outer.at >= inner.at;
}

/** A table's loss, and the same for each partition that its rows have left. */
export function inFormerPartitions(loss: SourceLoss, moves: readonly SourceLoss[]): SourceLoss[] {
  const { tags: current, ...untagged } = loss;
  if (current === undefined) return [loss];
  const own = moves.filter(
    ({ uids, from, to }) =>
      (uids === undefined || encloses(uids, loss.uids)) && from <= loss.to && to >= loss.from,
  );
  // A loss with a row count keeps its end, because the count applies only to the whole range.
  const endOf = ({ to }: SourceLoss): number =>
    loss.rows === undefined ? Math.min(to, loss.to) : loss.to;
  return [
    loss,
    ...own.map((move) => ({ ...untagged, to: endOf(move), ...(move.tags && { tags: move.tags }) })),
  ];
}
