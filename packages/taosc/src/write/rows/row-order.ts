/**
 * Arranges rows as a submit payload needs them: by vgroup, by table, by time. It takes linear time where the rows of each series
 * ascend, and keeps its arrays for the next measurement, since most have few rows.
 */
import {
  orderByTime,
  storedSecond,
  type DbOptions,
  type EarlierRows,
  type Precision,
} from '@tdnode/common';
import { grown } from './field-column.ts';
import type { MeasurementRows } from './measurement-rows.ts';

/** The table and vgroup of each series. */
export interface SeriesTables {
  readonly uids: ArrayLike<number>;
  readonly vgIds: ArrayLike<number>;
}

/** The options of a database that decide how times are stored and what becomes of rows that share one. */
export type TimeOptions = Pick<DbOptions, 'precision' | 'update'>;

/** Stands for the table of a row that is left out. */
const NO_TABLE = 0xffffffff;

/** The tables of one vgroup: their places follow each other. */
interface Part {
  vgId: number;
  tableFrom: number;
  tableTo: number;
}

/** Rows of one measurement in their order, until `arrange` is called again. Tables have places, vgroup by vgroup. */
export class RowOrder {
  /** The vgroups; the first `parts` of the list count. */
  readonly list: Part[] = [];
  parts = 0;
  /** Which row of the measurement comes there. */
  order = new Uint32Array(64);
  /** By place: the table, and where its rows begin in `order`; one more says where the last ones end. */
  uids = new Float64Array(16);
  rowFrom = new Uint32Array(17);
  /** Stored times, by row of the measurement. */
  times = new Float64Array(64);
  /** Defined where rows of one series and time are to be merged. */
  earlier: EarlierRows | undefined;
  /** Tables as they were met: uid, vgroup, number of rows, place. */
  #tables = 0;
  #uidOf = new Float64Array(16);
  #vgIdOf = new Int32Array(16);
  #rowsOf = new Uint32Array(16);
  #placeOf = new Uint32Array(16);
  /** The table of each row. */
  #tableOf = new Uint32Array(64);
  /** Hash table from uids to tables, counted from 1, four slots a table; 0: empty. And where each table stands in it. */
  #slots = new Uint32Array(64);
  #slotOf = new Uint32Array(16);

  /** Orders the rows that are not refused or of `skippedTables` (uids); every series must have its table. */
  arrange(
    rows: MeasurementRows,
    series: SeriesTables,
    { precision, update }: TimeOptions,
    skippedTables?: ReadonlySet<number>,
  ): void {
    if (rows.rows > this.order.length) this.#growRows(rows.series.length);
    this.#readTimes(rows, precision);
    this.#readTables(rows, series, skippedTables);
    this.#placeTables();
    this.#placeRows(rows.rows);
    this.earlier = orderByTime(this.order, this.rowFrom, this.#tables, this.times, update);
  }

  #readTimes({ rows, seconds, nanoseconds }: MeasurementRows, precision: Precision): void {
    const { times } = this;
    if (precision === 'ns')
      for (let row = 0; row < rows; row++)
        times[row] = storedSecond(seconds[row]!, nanoseconds[row]!);
    else {
      const ticks = precision === 'ms' ? 1000 : 1e6;
      const tick = 1e9 / ticks;
      for (let row = 0; row < rows; row++)
        times[row] = seconds[row]! * ticks + Math.floor(nanoseconds[row]! / tick);
    }
  }

  /** Finds the table of each row; two keys may name one series. */
  #readTables(
    { rows, series, refused }: MeasurementRows,
    { uids, vgIds }: SeriesTables,
    skippedTables: ReadonlySet<number> | undefined,
  ): void {
    const tableOf = this.#tableOf;
    this.#tables = 0;
    let last = -1;
    let table = 0;
    for (let row = 0; row < rows; row++) {
      if (refused.size > 0 && refused.has(row)) {
        tableOf[row] = NO_TABLE;
        continue;
      }
      const one = series[row]!;
      if (one !== last) {
        last = one;
        const uid = uids[one]!;
        table = skippedTables?.has(uid) === true ? NO_TABLE : this.#tableOfUid(uid, vgIds[one]!);
      }
      tableOf[row] = table;
      if (table !== NO_TABLE) this.#rowsOf[table]!++;
    }
    for (let i = 0; i < this.#tables; i++) this.#slots[this.#slotOf[i]!] = 0;
  }

  #tableOfUid(uid: number, vgId: number): number {
    if (this.#tables === this.#uidOf.length) this.#growTables();
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = hashOf(uid) & mask;
    for (; slots[slot] !== 0; slot = (slot + 1) & mask)
      if (this.#uidOf[slots[slot]! - 1] === uid) return slots[slot]! - 1;
    const table = this.#tables++;
    slots[slot] = table + 1;
    this.#slotOf[table] = slot;
    this.#uidOf[table] = uid;
    this.#vgIdOf[table] = vgId;
    this.#rowsOf[table] = 0;
    return table;
  }

  /** Gives each table its place: those of a vgroup follow each other. */
  #placeTables(): void {
    const tables = this.#tables;
    this.parts = 0;
    let place = 0;
    let from = 0;
    for (let first = 0; place < tables; first++) {
      const vgId = this.#vgIdOf[first]!;
      if (vgId < 0) continue; // has its place
      const part = (this.list[this.parts++] ??= { vgId, tableFrom: 0, tableTo: 0 });
      part.vgId = vgId;
      part.tableFrom = place;
      for (let table = first; table < tables; table++) {
        if (this.#vgIdOf[table] !== vgId) continue;
        this.#vgIdOf[table] = -1;
        this.#placeOf[table] = place;
        this.uids[place] = this.#uidOf[table]!;
        this.rowFrom[place++] = from;
        from += this.#rowsOf[table]!;
      }
      part.tableTo = place;
    }
    this.rowFrom[tables] = from;
  }

  #placeRows(rows: number): void {
    const { order, rowFrom } = this;
    if (this.#tables === 1 && rowFrom[1] === rows) {
      for (let row = 0; row < rows; row++) order[row] = row;
      return;
    }
    const next = this.#rowsOf; // from here on where the next row of each table goes
    for (let table = 0; table < this.#tables; table++)
      next[table] = rowFrom[this.#placeOf[table]!]!;
    const tableOf = this.#tableOf;
    for (let row = 0; row < rows; row++) {
      const table = tableOf[row]!;
      if (table !== NO_TABLE) order[next[table]!++] = row;
    }
  }

  #growRows(rows: number): void {
    this.order = new Uint32Array(rows);
    this.times = new Float64Array(rows);
    this.#tableOf = new Uint32Array(rows);
  }

  #growTables(): void {
    const size = this.#uidOf.length * 2;
    this.uids = new Float64Array(size);
    this.rowFrom = new Uint32Array(size + 1);
    this.#uidOf = grown(this.#uidOf, new Float64Array(size));
    this.#vgIdOf = grown(this.#vgIdOf, new Int32Array(size));
    this.#rowsOf = grown(this.#rowsOf, new Uint32Array(size));
    this.#placeOf = new Uint32Array(size);
    this.#slotOf = new Uint32Array(size);
    this.#slots = new Uint32Array(size * 4);
    for (let table = 0; table < this.#tables; table++) {
      let slot = hashOf(this.#uidOf[table]!) & (this.#slots.length - 1);
      while (this.#slots[slot] !== 0) slot = (slot + 1) & (this.#slots.length - 1);
      this.#slots[slot] = table + 1;
      this.#slotOf[table] = slot;
    }
  }
}

function hashOf(uid: number): number {
  const hash = Math.imul(uid | 0, 0x9e3779b1);
  return hash ^ (hash >>> 15);
}
