/**
 * The forms of `rate` and `irate` for groups that may have several series: the sum of their rates. Over a
 * scan, a series is a table and its key is the uid. Any other input is packed by the scalar function
 * `row value`, with the number as the value and the series as the keys.
 *
 * An *entry* is one series within one slot, and has a state of the plain function. A slot's partial
 * state is a string of its entries, in little-endian:
 *
 *   u32 length of the series' key, the key, a double for each column of the plain state
 */
import type { F64Vector, I64Vector, StrVector, Vector } from '@tdnode/common';
import { grown, grownInts } from './aggregator.ts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { isNull } from './cells.ts';
import { irate } from './irate.ts';
import { rate } from './rate.ts';
import { FORM_AT, keysAt, VALUE_AT, ValueForm } from './row-value.ts';
import { SeriesEntries, type KnownSeries } from './series-entries.ts';
import { NO_DOUBLES, NO_INTS } from './short-arrays.ts';
import { WIDE_TWO_POINT_COLUMNS, twoPointColumns } from './two-points.ts';

const LENGTH_BYTES = Uint32Array.BYTES_PER_ELEMENT;
const DOUBLE_BYTES = Float64Array.BYTES_PER_ELEMENT;

const uidKey = Buffer.alloc(DOUBLE_BYTES);

/** The state of the entry that is being merged. Reused, since merging never suspends. */
const mergedState: readonly F64Vector[] = Array.from({ length: WIDE_TWO_POINT_COLUMNS }, () => ({
  kind: 'f64',
  data: new Float64Array(1),
  nullCount: -1,
}));

/** The unpacked values of the rows that are being added, and the range of one series among them. */
let unpacked: F64Vector = { kind: 'f64', data: NO_DOUBLES, nullCount: -1 };
const run: RowRange = { ts: NO_DOUBLES, from: 0, to: 0 };

/** The same for one 64-bit integer. */
const signedValue: I64Vector = {
  kind: 'i64',
  data: new BigInt64Array(1),
  unsigned: false,
  nullCount: 0,
};
const unsignedValue: I64Vector = { ...signedValue, unsigned: true };
const wideRow: RowRange = { ts: new Float64Array(1), from: 0, to: 1 };

class RateBySeries implements Aggregator {
  /** The entries are the slots of `#rates`. */
  readonly #entries = new SeriesEntries();
  readonly #rates: Aggregator;
  readonly #stateColumns: number;
  readonly #stateBytes: number;
  /** For each slot, one of its entries that has a value; negative if none has. */
  #someEntries: Int32Array = NO_INTS;
  #tableUid = NaN;

  constructor(rates: Aggregator, stateColumns: number) {
    this.#stateColumns = stateColumns;
    this.#stateBytes = stateColumns * DOUBLE_BYTES;
    this.#rates = rates;
  }

  grow(slots: number): void {
    this.#someEntries = grownInts(this.#someEntries, slots);
  }

  startTable(uid: number): void {
    this.#tableUid = uid;
  }

  add(slot: number, input: Vector, range: RowRange): void {
    if (input.kind === 'str') return this.#addPacked(slot, input, range);
    uidKey.writeDoubleLE(this.#tableUid);
    const series = this.#entries.series(uidKey, 0, uidKey.length);
    this.#addSeries(slot, series, input, range);
  }

  #addPacked(slot: number, input: StrVector, { ts, from, to }: RowRange): void {
    const { bytes, offsets } = input;
    const view = viewOf(bytes);
    if (unpacked.data.length < to) unpacked = { ...unpacked, data: grown(unpacked.data, to, 0) };
    const { data } = unpacked;
    let current: KnownSeries | undefined;
    run.ts = ts;
    for (let row = from; row < to; row++) {
      if (isNull(input, row)) {
        data[row] = NaN;
        continue;
      }
      const at = offsets[row]!;
      const series = this.#entries.series(bytes, keysAt(bytes, at), offsets[row + 1]!);
      const form = bytes[at + FORM_AT]!;
      if (form !== ValueForm.double) {
        // A run has only doubles, so this row is added by itself, after those before it.
        this.#endRun(slot, current, row);
        current = undefined;
        const wide = form === ValueForm.unsigned ? unsignedValue : signedValue;
        wide.data[0] = view.getBigInt64(at + VALUE_AT, true);
        wideRow.ts[0] = ts[row]!;
        this.#addSeries(slot, series, wide, wideRow);
        continue;
      }
      data[row] = view.getFloat64(at + VALUE_AT, true);
      if (series === current) continue;
      this.#endRun(slot, current, row);
      current = series;
    }
    this.#endRun(slot, current, to);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    const { count } = this.#entries;
    const states = this.#rates.partial(count) as F64Vector[];
    const offsets = this.#offsetsOfSlots(slots);
    const bytes = new Uint8Array(offsets[slots]!);
    const view = viewOf(bytes);
    const ends = offsets.slice();
    for (const { key, entries } of this.#entries.allSeries())
      for (const [slot, entry] of entries) {
        let at = ends[slot]!;
        view.setUint32(at, key.length, true);
        bytes.set(key, at + LENGTH_BYTES);
        at += LENGTH_BYTES + key.length;
        for (const { data } of states) {
          view.setFloat64(at, data[entry]!, true);
          at += DOUBLE_BYTES;
        }
        ends[slot] = at;
      }
    return [{ kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 }];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const { bytes, offsets } = partial[0] as StrVector;
    const view = viewOf(bytes);
    for (let at = offsets[row]!; at < offsets[row + 1]!;) {
      const keyAt = at + LENGTH_BYTES;
      at = keyAt + view.getUint32(at, true);
      const series = this.#entries.series(bytes, keyAt, at);
      for (let column = 0; column < this.#stateColumns; column++) {
        mergedState[column]!.data[0] = view.getFloat64(at, true);
        at += DOUBLE_BYTES;
      }
      const entry = this.#entryOf(slot, series);
      this.#rates.merge(entry, mergedState, 0, 0);
      if (this.#rates.hasResult(entry)) this.#someEntries[slot] = entry;
    }
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#someEntries[slot]! >= 0;
  }

  result(slots: number): Vector {
    const { count } = this.#entries;
    const rates = (this.#rates.result(count) as F64Vector).data;
    const data = new Float64Array(slots).fill(NaN);
    for (const { entries } of this.#entries.allSeries())
      for (const [slot, entry] of entries) {
        const own = rates[entry]!;
        // As in a sum, a series whose rate is NULL is skipped.
        if (Number.isNaN(own)) continue;
        data[slot] = Number.isNaN(data[slot]) ? own : data[slot]! + own;
      }
    return { kind: 'f64', data, nullCount: -1 };
  }

  heldBytes(): number {
    return this.#entries.byteSize + this.#entries.count * this.#stateBytes;
  }

  /** Adds the rows of the current run, which ends before `to`, and starts the next one there. */
  #endRun(slot: number, series: KnownSeries | undefined, to: number): void {
    run.to = to;
    if (series !== undefined) this.#addSeries(slot, series, unpacked, run);
    run.from = to;
  }

  #addSeries(slot: number, series: KnownSeries, values: Vector, range: RowRange): void {
    const entry = this.#entryOf(slot, series);
    this.#rates.add(entry, values, range, 0);
    if (this.#rates.hasResult(entry)) this.#someEntries[slot] = entry;
  }

  #entryOf(slot: number, series: KnownSeries): number {
    const entry = this.#entries.entry(series, slot);
    this.#rates.grow(entry + 1);
    return entry;
  }

  /** Where the partial state of each slot starts, followed by the end of the last. */
  #offsetsOfSlots(slots: number): Uint32Array {
    const offsets = new Uint32Array(slots + 1);
    for (const { key, entries } of this.#entries.allSeries())
      for (const slot of entries.keys())
        offsets[slot + 1]! += LENGTH_BYTES + key.length + this.#stateBytes;
    for (let slot = 0; slot < slots; slot++) offsets[slot + 1]! += offsets[slot]!;
    return offsets;
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function bySeries(plain: FunctionDefinition): FunctionDefinition {
  return {
    ...plain,
    name: plain.bySeries!,
    bySeries: undefined,
    mixesSeries: undefined,
    takesSeries: true,
    onSupertables: 'yes',
    partialColumns: 1,
    create: (call) => new RateBySeries(plain.create(call), twoPointColumns(call)),
  };
}

export const rateBySeries: FunctionDefinition = bySeries(rate);
export const irateBySeries: FunctionDefinition = bySeries(irate);
