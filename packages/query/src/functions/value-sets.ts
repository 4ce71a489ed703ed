import type { SqlType, StrVector } from '@tdnode/common';
import {
  DEDUPLICATED_PER_STEP,
  MAX_PAIRED_VALUES,
  MIN_DEDUPLICATED_VALUES,
} from '../tuning/thresholds.ts';
import { grownInts, type RowSlots } from './aggregator.ts';
import { removeRepeats, removeRepeatsByPairs, searchBytes } from './remove-repeats.ts';
import { NO_INTS } from './short-arrays.ts';
import { ValueCodes } from './value-codes.ts';
import { ValueLists } from './value-lists.ts';

/** A merged list is searched for repeats when it has grown by this factor since its last search. */
const DUE_GROWTH = 2;
/**
 * If a list grows by this factor without the caller running `catchUp`, a merge does that search.
 */
const OVERDUE_GROWTH = 4;
/** Repeats of long strings up to this size are not worth a search of all lists. */
const SPARE_LONG_BYTES = 64 * 1024;

/**
 * A copy of a partial state's dictionary entries, which `catchUp` has yet to give codes and merge.
 */
interface Pending {
  readonly slot: number;
  readonly entries: StrVector;
}

/**
 * A set of values per slot, as a list of their codes. New codes are only appended, and the repeats
 * are removed when the list is full. Unlike a hash table for each slot, that needs little memory
 * for a small set, and touches memory in sequence for a large one.
 */
export class ValueSets {
  readonly codes: ValueCodes;
  /** After `settle`, no list has repeats. */
  readonly lists: ValueLists;
  #slots = 0;
  /** The length of each list's beginning that has no repeats; -1 for none. */
  #uniqueLengths = NO_INTS;
  /** The slots whose lists wait for `catchUp`. */
  readonly #due = new Set<number>();
  readonly #pending: Pending[] = [];
  #pendingBytes = 0;
  /** The greatest length that a merge has given a list. */
  #longest = 0;
  /**
   * An encoded state repeats a string for each slot that has it, so long strings are charged once
   * for each time that they are listed. `#longBytes` is an upper bound of that charge, and
   * `#countedLongBytes` was its value at the last exact count.
   */
  #longBytes = 0;
  #countedLongBytes = 0;

  constructor(type: SqlType) {
    this.codes = new ValueCodes(type);
    this.lists = new ValueLists({
      minLength: MIN_DEDUPLICATED_VALUES.value,
      shorten: (slot) => this.#deduplicateNow(slot),
    });
  }

  get heldBytes(): number {
    const listBytes = this.lists.heldBytes + searchBytes(this.#longest);
    return listBytes + Math.max(this.codes.byteSize, this.#longBytes) + this.#pendingBytes;
  }

  grow(slots: number): void {
    this.#slots = Math.max(this.#slots, slots);
    this.lists.grow(slots);
    this.#uniqueLengths = grownInts(this.#uniqueLengths, slots);
  }

  hasValues(slot: number): boolean {
    return this.lists.length(slot) > 0 || this.#pending.some((pending) => pending.slot === slot);
  }

  /** Adds `codes[from, to)`, skipping NaN. `isDense` promises that there is no NaN. */
  add(slot: number, codes: Float64Array, from: number, to: number, isDense: boolean): void {
    this.lists.append(slot, codes, from, to, isDense);
    this.#chargeLongStrings(codes, from, to);
  }

  addRows(codes: Float64Array, rows: RowSlots): void {
    this.lists.appendRows(codes, rows);
    this.#chargeLongStrings(codes, rows.from, rows.to);
  }

  /**
   * Adds `codes[from, to)`, which are all different. If the list is long, the search for repeats is
   * left to `catchUp`.
   */
  merge(slot: number, codes: Float64Array, from: number, to: number): void {
    if (from === to) return;
    const isFirst = this.lists.length(slot) === 0;
    this.lists.appendAll(slot, codes, from, to);
    const length = this.lists.length(slot);
    if (isFirst) this.#uniqueLengths[slot] = length;
    else if (length >= MIN_DEDUPLICATED_VALUES.value) this.#schedule(slot, length);
    this.#chargeLongStrings(codes, from, to);
  }

  /** Like `merge`, for all entries of another dictionary. */
  mergeEntries(slot: number, entries: StrVector): void {
    const count = entries.offsets.length - 1;
    this.merge(slot, this.codes.ofEntries(entries, 0, count), 0, count);
  }

  /** Leaves `mergeEntries` to `catchUp`. */
  deferEntries(slot: number, entries: StrVector): void {
    const copy = { ...entries, offsets: entries.offsets.slice(), bytes: entries.bytes.slice() };
    this.#pending.push({ slot, entries: copy });
    this.#pendingBytes += copy.offsets.byteLength + copy.bytes.length;
  }

  /** Does the work that merging has left. Yields between pieces of it. */
  *catchUp(): Generator<undefined> {
    const step = DEDUPLICATED_PER_STEP.value;
    for (const { slot, entries } of this.#pending.splice(0))
      for (let from = 0; from + 1 < entries.offsets.length; from += step) {
        const offsets = entries.offsets.subarray(from, from + step + 1);
        this.mergeEntries(slot, { ...entries, offsets });
        yield* this.#searchDue();
        yield undefined;
      }
    this.#pendingBytes = 0;
    yield* this.#searchDue();
  }

  *#searchDue(): Generator<undefined> {
    for (const slot of this.#due) {
      this.#setUnique(slot, yield* removeRepeats(this.lists.values(slot)));
      yield undefined;
    }
  }

  /** Removes all repeats. Yields between pieces of work. */
  *settle(): Generator<undefined> {
    if (this.#pending.length > 0) yield* this.catchUp();
    const step = DEDUPLICATED_PER_STEP.value;
    for (let slot = 0, work = 0; slot < this.#slots; slot++) {
      const length = this.lists.length(slot);
      if (length === 0 || length === this.#uniqueLengths[slot]) continue;
      if (length <= step) this.#deduplicateNow(slot);
      else this.#setUnique(slot, yield* removeRepeats(this.lists.values(slot)));
      work += length;
      if (work < step) continue;
      work = 0;
      yield undefined;
    }
  }

  /** `settle` without pauses. */
  settleNow(): void {
    for (const _ of this.settle());
  }

  clear(slot: number): void {
    this.lists.clear(slot);
    this.#setUnique(slot, 0);
  }

  #schedule(slot: number, length: number): void {
    this.#longest = Math.max(this.#longest, length);
    const unique = this.#uniqueLengths[slot]!;
    if (length <= DUE_GROWTH * unique) return;
    const isOverdue = this.#due.has(slot) && length > OVERDUE_GROWTH * unique;
    if (isOverdue || length <= DEDUPLICATED_PER_STEP.value) this.#deduplicateNow(slot);
    else this.#due.add(slot);
  }

  #deduplicateNow(slot: number): void {
    const { lists } = this;
    const length = lists.length(slot);
    if (length <= MAX_PAIRED_VALUES.value) {
      const base = lists.baseOf(slot);
      this.#setUnique(slot, removeRepeatsByPairs(lists.arrayOf(slot), base, base + length) - base);
      return;
    }
    const search = removeRepeats(lists.values(slot));
    let step = search.next();
    while (step.done !== true) step = search.next();
    this.#setUnique(slot, step.value);
  }

  #setUnique(slot: number, length: number): void {
    this.lists.truncate(slot, length);
    this.#uniqueLengths[slot] = length;
    if (this.#due.size > 0) this.#due.delete(slot);
  }

  #chargeLongStrings(codes: Float64Array, from: number, to: number): void {
    if (!this.codes.hasLongStrings) return;
    const { lists } = this;
    this.#longBytes += this.codes.longBytes(codes, from, to);
    // Recounting takes a pass over all lists. Including their size in the limit keeps that rare.
    const limit = DUE_GROWTH * this.#countedLongBytes + lists.heldBytes + SPARE_LONG_BYTES;
    if (this.#longBytes <= limit) return;
    this.settleNow();
    this.#longBytes = 0;
    for (let slot = 0; slot < this.#slots; slot++) {
      const base = lists.baseOf(slot);
      this.#longBytes += this.codes.longBytes(lists.arrayOf(slot), base, base + lists.length(slot));
    }
    this.#countedLongBytes = this.#longBytes;
  }
}
