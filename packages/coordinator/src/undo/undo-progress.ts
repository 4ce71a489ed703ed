import type { TimeRange, UndoRemainder, Undoable } from '@tdnode/contracts';

/** The spans of all vgroups share one mnode record. */
const SPANS_MAX = 10_000;

/**
 * Knows which rows of a change have yet to return, so that a later attempt leaves the others alone.
 * Beyond its limit it errs towards "not returned", and such rows are told only by their values. Pure.
 */
export class UndoProgress {
  /** Of the vgroups that this attempt has read to their end. */
  readonly remainders: UndoRemainder[] = [];
  /** The tables whose tags this attempt has set. */
  readonly returnedTables: number[] = [];
  readonly #change: Undoable;
  readonly #spansMax: number;
  /** By table, what earlier attempts have left of the current vgroup; undefined for all. */
  #pending: Map<number, TimeRange[]> | undefined;
  /** By table, what this attempt leaves of it. */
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
    // Even one span for each table would be too many.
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
