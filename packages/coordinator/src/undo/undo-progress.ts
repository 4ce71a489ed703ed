import type { TimeRange, UndoRemainder, Undoable } from '@tdnode/contracts';

/** Limits the spans of all vgroups together, since they are stored in one mnode record. */
const SPANS_MAX = 10_000;

/**
 * Tracks which rows of a change an undo has not restored yet, so that a later attempt skips the
 * others. For example, an undo restores `d1` while `d2` is dropped. The times of the rows of `d2`
 * are stored as the change's *remainder*, and a second undo after the undrop writes only those.
 *
 * With too many spans, it merges them, so restored rows may count as pending. The next attempt then
 * recognizes those by their values. Pure.
 */
export class UndoProgress {
  /** The remainders of the vgroups that this attempt has read to their end. */
  readonly remainders: UndoRemainder[] = [];
  /** The tables whose tags this attempt has set. */
  readonly returnedTables: number[] = [];
  readonly #change: Undoable;
  readonly #spansMax: number;
  /**
   * By table, the times that earlier attempts have not restored in the current vgroup. Undefined if
   * all rows are pending.
   */
  #pending: Map<number, TimeRange[]> | undefined;
  /** By table, the times that this attempt has not restored in the current vgroup. */
  #left = new Map<number, TimeRange[]>();
  #spans = 0;

  constructor(change: Undoable) {
    this.#change = change;
    this.#spansMax = SPANS_MAX / Math.max(1, change.vgIds.length);
  }

  /** Also to be called when a vgroup is read again from its start. */
  beginVgroup(vgId: number): void {
    const known = this.#change.remainders?.find((one) => one.vgId === vgId);
    this.#pending = known && new Map();
    for (const span of known?.spans ?? []) spansOf(this.#pending!, span.uid).push(span);
    this.#left = new Map();
    this.#spans = 0;
  }

  isPending(uid: number, time: number): boolean {
    if (this.#pending === undefined) return true;
    const spans = this.#pending.get(uid);
    return spans !== undefined && covers(spans, time);
  }

  /** Notes a row that has not returned. */
  leave(uid: number, time: number): void {
    const spans = spansOf(this.#left, uid);
    this.#spans -= spans.length;
    spans.push({ from: time, to: time });
    if (this.#spans + spans.length > this.#spansMax) spans.push(spans.splice(0).reduce(enclosing));
    this.#spans += spans.length;
  }

  endVgroup(vgId: number): void {
    // Even one span per table would exceed the limit, so no remainder is stored for this vgroup.
    if (this.#left.size > this.#spansMax) return;
    const spans = [...this.#left].flatMap(([uid, own]) =>
      disjoint(own).map((span) => ({ uid, ...span })),
    );
    this.remainders.push({ vgId, spans });
  }
}

function spansOf(tables: Map<number, TimeRange[]>, uid: number): TimeRange[] {
  if (!tables.has(uid)) tables.set(uid, []);
  return tables.get(uid)!;
}

function enclosing(a: TimeRange, b: TimeRange): TimeRange {
  return { from: Math.min(a.from, b.from), to: Math.max(a.to, b.to) };
}

/** Sorts a table's spans. Only the first can be more than one time, and so include others. */
function disjoint([first, ...others]: readonly TimeRange[]): TimeRange[] {
  const outside = others.filter(({ from }) => from < first!.from || from > first!.to);
  return [first!, ...outside].sort((a, b) => a.from - b.from);
}

/** The spans are ascending and disjoint. */
function covers(spans: readonly TimeRange[], time: number): boolean {
  let [low, high] = [0, spans.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (spans[middle]!.to < time) low = middle + 1;
    else high = middle;
  }
  return low < spans.length && spans[low]!.from <= time;
}
