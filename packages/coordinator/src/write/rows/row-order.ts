import {
  orderByTime,
  storedSecond,
  updateOf,
  updateWithin,
  grown,
  type DbOptions,
  type EarlierRows,
  type OmittedValues,
  type Precision,
  type SubmitRule,
} from '@tdnode/common';
import { NO_TAG_HASH } from '@tdnode/contracts';
import { tagsChanged } from '../write-errors.ts';
import { refuseCutTimes } from './cut-times.ts';
import type { MeasurementRows } from './measurement-rows.ts';

/** The table uid and vgroup of each series, indexed by the numbers in `MeasurementRows.series`. */
export interface SeriesTables {
  readonly uids: ArrayLike<number>;
  readonly vgIds: ArrayLike<number>;
  /** Set if the vnodes are to check that the tables still have these tags. */
  readonly tagHashes?: ArrayLike<number> | undefined;
  /** Set if the rows are those of several supertables. */
  readonly sharedSchemas?: SeriesSchemas | undefined;
}

/** The supertables of a request, by their positions from 0 to `count`. */
export interface SeriesSchemas {
  readonly count: number;
  positionOf(series: number): number;
  supertableAt(position: number): { readonly schemaUid: number };
}

/** The options that decide how timestamps are stored and how duplicates are resolved. */
export interface TimeOptions extends Pick<DbOptions, 'precision' | 'update' | 'alteredUpdate'> {
  readonly rule?: SubmitRule | undefined;
  /** Only with the rule `overwrite`. */
  readonly omitted?: OmittedValues | undefined;
}

/** The table number of an excluded row. */
const NO_TABLE = 0xffffffff;

/** The tables of one vgroup, as a range of output positions (indexes into `uids` and `rowFrom`). */
interface Part {
  vgId: number;
  tableFrom: number;
  tableTo: number;
}

/**
 * Sorts a measurement's rows as a submit payload needs them: by vgroup, supertable, table and time. It takes
 * linear time if each series' rows ascend. The result is valid until the next `arrange`, which
 * reuses the arrays because most measurements have few rows.
 */
export class RowOrder {
  /** One entry per vgroup. Only the first `partCount` entries are valid. */
  readonly partList: Part[] = [];
  partCount = 0;
  /** The measurement's row numbers, in output order. */
  order = new Uint32Array(64);
  /**
   * By output position: the table's uid, tag hash and supertable (its position), and where its rows start in `order`.
   * `rowFrom` has one more entry for the end.
   */
  uids = new Float64Array(16);
  tagHashes = new Int32Array(16);
  schemas = new Uint32Array(16);
  rowFrom = new Uint32Array(17);
  /** The stored timestamps, by row number. */
  times = new Float64Array(64);
  /**
   * For each row, the previous row of the same table and timestamp, or -1. Undefined unless such
   * rows must be merged.
   */
  earlier: EarlierRows | undefined;
  /** By table, in order of first appearance: uid, vgroup, tag hash, supertable, row count and output position. */
  #tables = 0;
  #uidOf = new Float64Array(16);
  #vgIdOf = new Int32Array(16);
  #tagHashOf = new Int32Array(16);
  #schemaOf = new Uint32Array(16);
  #rowsOf = new Uint32Array(16);
  #placeOf = new Uint32Array(16);
  /** The tables in the order of their supertables. */
  #sorted = new Uint32Array(16);
  /** Each table's next index in `order`. */
  #nextOf = new Uint32Array(16);
  /** The table of each row. */
  #tableOf = new Uint32Array(64);
  /**
   * An open-addressing hash table from uid to table number + 1 (0 is empty), with four slots per
   * table, and each table's slot.
   */
  #slots = new Uint32Array(64);
  #slotOf = new Uint32Array(16);

  /**
   * Sorts the rows that are neither refused nor in `skippedTables` (uids). Every series must have
   * its table. Throws TaosError if series with different tags have the same one. Refuses the rows
   * that meet another only because their times are cut to the precision.
   */
  arrange(
    rows: MeasurementRows,
    series: SeriesTables,
    options: TimeOptions,
    skippedTables?: ReadonlySet<number>,
  ): void {
    if (rows.rows > this.order.length) this.#growRows(rows.series.length);
    this.#readTimes(rows, options.precision);
    this.#arrange(rows, series, options, skippedTables);
    // Rows are missing if they met others. In a retry, those of skipped tables must be refused again.
    const keepsAll = this.rowFrom[this.#tables] === rows.rows - rows.refused.size;
    if (!keepsAll && refuseCutTimes(rows, series.uids, this.times, options.precision))
      this.#arrange(rows, series, options, skippedTables);
  }

  #arrange(
    rows: MeasurementRows,
    series: SeriesTables,
    options: TimeOptions,
    skippedTables: ReadonlySet<number> | undefined,
  ): void {
    this.#readTables(rows, series, skippedTables);
    this.#sortTables(series.sharedSchemas?.count ?? 1);
    this.#placeTables();
    this.#placeRows(rows.rows);
    const update = updateWithin(options.rule, updateOf(options), options.omitted !== undefined);
    this.earlier = orderByTime(this.order, this.rowFrom, this.#tables, this.times, update);
  }

  /** Sets the number of rows that were dropped as duplicates, for each table that has some. */
  countRepeats(byUid: Map<number, number>): void {
    for (let table = 0; table < this.#tables; table++) {
      const place = this.#placeOf[table]!;
      const repeats = this.#rowsOf[table]! - (this.rowFrom[place + 1]! - this.rowFrom[place]!);
      if (repeats > 0) byUid.set(this.#uidOf[table]!, repeats);
    }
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

  /** Finds the table of each row. Two series keys may map to the same table. */
  #readTables(
    { rows, series, refused }: MeasurementRows,
    { uids, vgIds, tagHashes, sharedSchemas }: SeriesTables,
    skippedTables: ReadonlySet<number> | undefined,
  ): void {
    const tableOf = this.#tableOf;
    for (let i = 0; i < this.#tables; i++) this.#slots[this.#slotOf[i]!] = 0;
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
        if (table !== NO_TABLE) {
          this.#schemaOf[table] = sharedSchemas?.positionOf(one) ?? 0;
          if (tagHashes !== undefined) this.#expectTags(table, tagHashes[one]!);
        }
      }
      tableOf[row] = table;
      if (table !== NO_TABLE) this.#rowsOf[table]!++;
    }
  }

  #expectTags(table: number, hash: number): void {
    const before = this.#tagHashOf[table];
    if (before === NO_TAG_HASH) this.#tagHashOf[table] = hash;
    else if (hash !== before && hash !== NO_TAG_HASH) throw tagsChanged();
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
    this.#tagHashOf[table] = NO_TAG_HASH;
    this.#rowsOf[table] = 0;
    return table;
  }

  /** A counting sort. It keeps the order within a supertable, which is usually that of creation. */
  #sortTables(schemas: number): void {
    const tables = this.#tables;
    const sorted = this.#sorted;
    if (schemas === 1) {
      for (let table = 0; table < tables; table++) sorted[table] = table;
      return;
    }
    const schemaOf = this.#schemaOf;
    const next = new Uint32Array(schemas + 1);
    for (let table = 0; table < tables; table++) next[schemaOf[table]! + 1]!++;
    for (let schema = 1; schema < schemas; schema++) next[schema]! += next[schema - 1]!;
    for (let table = 0; table < tables; table++) sorted[next[schemaOf[table]!]!++] = table;
  }

  /** Assigns output positions, so that the tables of a vgroup are consecutive. */
  #placeTables(): void {
    const tables = this.#tables;
    this.partCount = 0;
    let place = 0;
    let from = 0;
    for (let first = 0; place < tables; first++) {
      const vgId = this.#vgIdOf[this.#sorted[first]!]!;
      if (vgId < 0) continue; // already placed
      const part = (this.partList[this.partCount++] ??= { vgId, tableFrom: 0, tableTo: 0 });
      part.vgId = vgId;
      part.tableFrom = place;
      for (let at = first; at < tables; at++) {
        const table = this.#sorted[at]!;
        if (this.#vgIdOf[table] !== vgId) continue;
        this.#vgIdOf[table] = -1;
        this.#placeOf[table] = place;
        this.uids[place] = this.#uidOf[table]!;
        this.tagHashes[place] = this.#tagHashOf[table]!;
        this.schemas[place] = this.#schemaOf[table]!;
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
    const next = this.#nextOf;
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
    this.tagHashes = new Int32Array(size);
    this.schemas = new Uint32Array(size);
    this.rowFrom = new Uint32Array(size + 1);
    this.#schemaOf = grown(this.#schemaOf, new Uint32Array(size));
    this.#sorted = new Uint32Array(size);
    this.#tagHashOf = grown(this.#tagHashOf, new Int32Array(size));
    this.#uidOf = grown(this.#uidOf, new Float64Array(size));
    this.#vgIdOf = grown(this.#vgIdOf, new Int32Array(size));
    this.#rowsOf = grown(this.#rowsOf, new Uint32Array(size));
    this.#placeOf = new Uint32Array(size);
    this.#nextOf = new Uint32Array(size);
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
