/**
 * The binary form of a set as a partial state (docs/internals/protocols/batch.md). Each state has
 * all its values, so that it can be sorted and spilled like any row. An empty set has no bytes.
 *
 *   state := u32 numbers  u32 entries  f64[numbers]
 *            if there are entries: u32 offsets[entries + 1] and their bytes, padded to 8
 *            (f64 position  f64 length) for each spilled part
 */
import type { StrVector } from '@tdnode/common';
import { copyBytes, viewOf } from './hashing/byte-words.ts';
import type { RowSlots } from './aggregator.ts';
import { newDoubles } from './short-arrays.ts';
import { bytesOf, copyNumbers, numbersOf } from './value-lists.ts';
import type { ValueSets } from './value-sets.ts';

/** The place of some values of a set in a scratch file. It never leaves the thread that wrote them. */
export type SetPart = readonly [position: number, length: number];

type PartsBySlot = ReadonlyMap<number, readonly SetPart[]>;

/** Sizes and positions are in cells of 8 bytes, unless their names say otherwise. */
const CELL_BYTES = 8;
const HEADER_CELLS = 1;
const PART_CELLS = 2;
const OFFSET_BYTES = 4;

/** The states of slots `[0, slots)`, whose sets must have no repeats. */
export function encodeSets(sets: ValueSets, slots: number, parts: PartsBySlot): StrVector {
  const writer = new SetWriter(sets);
  const offsets = new Uint32Array(slots + 1);
  for (let slot = 0; slot < slots; slot++) {
    const partCells = parts.size === 0 ? 0 : PART_CELLS * (parts.get(slot)?.length ?? 0);
    const cells = writer.measure(slot) + partCells;
    offsets[slot + 1] = offsets[slot]! + (cells === 0 ? 0 : CELL_BYTES * (HEADER_CELLS + cells));
  }
  const cells = newDoubles(offsets[slots]! / CELL_BYTES);
  writer.writeAll(cells, offsets);
  for (const [slot, places] of parts)
    cells.set(places.flat(), offsets[slot + 1]! / CELL_BYTES - PART_CELLS * places.length);
  return { kind: 'str', offsets, bytes: bytesOf(cells), nulls: undefined, nullCount: 0 };
}

/**
 * Merges each state into the set of its slot, and reports its spilled parts. Once the states have
 * had more than `maxEntries` dictionary entries, merging the further ones is left to `catchUp`.
 */
export function mergeSets(
  sets: ValueSets,
  states: StrVector,
  { slots, from, to }: RowSlots,
  maxEntries: number,
  addPart: (slot: number, part: SetPart) => void,
): void {
  const first = states.offsets[from]!;
  const cells = numbersOf(states.bytes, first, states.offsets[to]);
  const words = wordsOf(cells);
  let entriesLeft = maxEntries;
  for (let row = from; row < to; row++) {
    const slot = slots[row]!;
    const start = (states.offsets[row]! - first) / CELL_BYTES;
    const end = (states.offsets[row + 1]! - first) / CELL_BYTES;
    if (start === end) continue;
    const entryCount = words[2 * start + 1]!;
    let at = start + HEADER_CELLS + words[2 * start]!;
    sets.merge(slot, cells, start + HEADER_CELLS, at);
    if (entryCount > 0) {
      const entries = entriesAt(words, 2 * at, entryCount);
      entriesLeft -= entryCount;
      if (entriesLeft >= 0) sets.mergeEntries(slot, entries);
      else sets.deferEntries(slot, entries);
      at += entryCells(entryCount, entries.bytes.length);
    }
    for (; at < end; at += PART_CELLS) addPart(slot, [cells[at]!, cells[at + 1]!]);
  }
}

/** A view of the entries whose offsets begin at `words[at]`. */
function entriesAt(words: Uint32Array, at: number, count: number): StrVector {
  const offsets = words.subarray(at, at + count + 1);
  const bytes = new Uint8Array(
    words.buffer,
    offsets.byteOffset + offsets.byteLength,
    offsets[count],
  );
  return { kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 };
}

function entryCells(count: number, textBytes: number): number {
  return count === 0 ? 0 : Math.ceil((OFFSET_BYTES * (count + 1) + textBytes) / CELL_BYTES);
}

function wordsOf(cells: Float64Array): Uint32Array {
  return new Uint32Array(cells.buffer, cells.byteOffset, 2 * cells.length);
}

class SetWriter {
  readonly #sets: ValueSets;
  readonly #entries: StrVector | undefined;
  /** How many values of each measured slot are entries. */
  readonly #entryCounts: number[] = [];

  constructor(sets: ValueSets) {
    this.#sets = sets;
    this.#entries = sets.codes.entries;
  }

  /** The size of a slot's values. It must be called for all slots, in their order. */
  measure(slot: number): number {
    const { lists, codes } = this.#sets;
    const length = lists.length(slot);
    if (this.#entries === undefined) return length;
    const starts = this.#entries.offsets;
    const list = lists.arrayOf(slot);
    const base = lists.baseOf(slot);
    let count = 0;
    let textBytes = 0;
    for (let at = base; at < base + length; at++) {
      const entry = codes.entryOf(list[at]!) | 0;
      if (entry < 0) continue;
      count++;
      textBytes += starts[entry + 1]! - starts[entry]!;
    }
    this.#entryCounts.push(count);
    return length - count + entryCells(count, textBytes);
  }

  /** Writes the header and the values of each slot, at the byte that `offsets` gives. */
  writeAll(cells: Float64Array, offsets: Uint32Array): void {
    const { lists } = this.#sets;
    const words = wordsOf(cells);
    const target = viewOf(bytesOf(cells));
    const source = this.#entries && viewOf(this.#entries.bytes);
    for (let slot = 0; slot < offsets.length - 1; slot++) {
      const length = lists.length(slot);
      if (length === 0) continue;
      const start = offsets[slot]! / CELL_BYTES;
      const entryCount = source === undefined ? 0 : this.#entryCounts[slot]!;
      words[2 * start] = length - entryCount;
      words[2 * start + 1] = entryCount;
      if (entryCount > 0) this.#writeWithEntries(slot, start + HEADER_CELLS, source!, target);
      else
        copyNumbers(lists.arrayOf(slot), lists.baseOf(slot), cells, start + HEADER_CELLS, length);
    }
  }

  #writeWithEntries(slot: number, start: number, source: DataView, target: DataView): void {
    const { lists, codes } = this.#sets;
    const starts = this.#entries!.offsets;
    const list = lists.arrayOf(slot);
    const base = lists.baseOf(slot);
    const length = lists.length(slot);
    const entryCount = this.#entryCounts[slot]!;
    let numberByte = CELL_BYTES * start;
    let offsetByte = numberByte + CELL_BYTES * (length - entryCount);
    const firstTextByte = offsetByte + OFFSET_BYTES * (entryCount + 1);
    let textBytes = 0;
    for (let at = base; at < base + length; at++) {
      const entry = codes.entryOf(list[at]!) | 0;
      if (entry < 0) {
        target.setFloat64(numberByte, list[at]!, true);
        numberByte += CELL_BYTES;
        continue;
      }
      const entryBytes = starts[entry + 1]! - starts[entry]!;
      copyBytes(source, starts[entry]!, target, firstTextByte + textBytes, entryBytes);
      textBytes += entryBytes;
      offsetByte += OFFSET_BYTES;
      target.setUint32(offsetByte, textBytes, true);
    }
  }
}
