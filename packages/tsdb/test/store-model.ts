/**
 * Test support: a reference model of the store (rows in a map by timestamp), a log that is replayed
 * after a reopen, and an encoder of submit payloads.
 */
import {
  ColumnForm,
  NULL_BIGINT,
  SqlType,
  encodeSubmit,
  isStringType,
  isUnsignedType,
  isWideType,
  markSubmit,
  readSubmit,
  silentLogger,
  typeWidth,
  vectorValue,
  type Clock,
  type Column,
  type DbOptions,
  type FileSystem,
  type Logger,
  type SubmitColumnSource,
  type SubmitMode,
} from '@tdnode/common';
import {
  PageCache,
  Store,
  type BlockCursor,
  type CursorSpec,
  type SegmentFormat,
} from '../src/index.ts';

export type Value = null | number | bigint | string;
export type Row = ReadonlyMap<number, Value>;

export const DAY = 86_400_000;

export const testOptions: DbOptions = {
  replica: 1,
  quorum: 1,
  days: 1,
  keep: [3650, 3650, 3650],
  cache: 16,
  blocks: 6,
  minRows: 8,
  maxRows: 8,
  comp: 2,
  walLevel: 1,
  fsync: 3000,
  update: 0,
  cacheLast: 0,
  precision: 'ms',
};

/** One segment of a write: rows of one table, ascending; each row gives values for the write's columns. */
export interface WriteSegment {
  readonly tid: number;
  readonly rows: readonly { readonly ts: number; readonly values: readonly Value[] }[];
}

export interface Write {
  readonly mode?: SubmitMode;
  readonly columns: readonly Column[];
  readonly segments: readonly WriteSegment[];
}

type Logged =
  | { readonly kind: 'write'; readonly write: Write }
  | { readonly kind: 'drop'; readonly tid: number }
  | { readonly kind: 'expire'; readonly partition: number }
  | { readonly kind: 'delete'; readonly tid: number; readonly from: number; readonly to: number };

const encoder = new TextEncoder();

/** A write as a submit payload. */
export function encodeWrite(write: Write): Uint8Array {
  const rows = write.segments.flatMap((segment) => segment.rows);
  const ts = Float64Array.from(rows, (row) => row.ts);
  const columns: SubmitColumnSource[] = [
    {
      colId: 1,
      type: SqlType.TIMESTAMP,
      form: ColumnForm.WIDE_AS_DOUBLE,
      data: [new Uint8Array(ts.buffer)],
    },
  ];
  write.columns.forEach((column, i) =>
    columns.push(
      encodeColumn(
        column,
        rows.map((row) => row.values[i]!),
      ),
    ),
  );
  const source = {
    schemaUid: 7,
    schemaVersion: 1,
    rows: rows.length,
    uids: write.segments.map((segment) => segment.tid + 1000),
    rowCounts: write.segments.map((segment) => segment.rows.length),
    segments: write.segments.length,
    columns,
  };
  return markSubmit(encodeSubmit(source), { mode: write.mode ?? 'insert' });
}

function encodeColumn({ colId, type }: Column, values: readonly Value[]): SubmitColumnSource {
  if (isStringType(type))
    return { colId, type, form: ColumnForm.NATIVE, data: encodeStrings(values) };
  if (isWideType(type)) {
    if (values.every((value) => typeof value !== 'bigint')) {
      const doubles = Float64Array.from(values, (value) => (value === null ? NaN : Number(value)));
      return {
        colId,
        type,
        form: ColumnForm.WIDE_AS_DOUBLE,
        data: [new Uint8Array(doubles.buffer)],
      };
    }
    const missing = isUnsignedType(type) ? -1n : NULL_BIGINT;
    const wide = BigInt64Array.from(values, (value) => (value === null ? missing : BigInt(value)));
    return { colId, type, form: ColumnForm.NATIVE, data: [new Uint8Array(wide.buffer)] };
  }
  const bytes = new Uint8Array(values.length * typeWidth(type));
  const view = new DataView(bytes.buffer);
  values.forEach((value, i) => setNative(view, i, type, value));
  return { colId, type, form: ColumnForm.NATIVE, data: [bytes] };
}

/** Reserved values of the narrow integer types, and of BOOL. */
const NULLS: { readonly [type: number]: number } = {
  [SqlType.BOOL]: 2,
  [SqlType.TINYINT]: -128,
  [SqlType.SMALLINT]: -32768,
  [SqlType.INT]: -2147483648,
  [SqlType.UTINYINT]: 255,
  [SqlType.USMALLINT]: 65535,
  [SqlType.UINT]: 4294967295,
};

function setNative(view: DataView, i: number, type: SqlType, value: Value): void {
  const number = value === null ? (NULLS[type] ?? NaN) : Number(value);
  switch (type) {
    case SqlType.BOOL:
    case SqlType.UTINYINT:
      return view.setUint8(i, number);
    case SqlType.TINYINT:
      return view.setInt8(i, number);
    case SqlType.SMALLINT:
      return view.setInt16(i * 2, number, true);
    case SqlType.USMALLINT:
      return view.setUint16(i * 2, number, true);
    case SqlType.INT:
      return view.setInt32(i * 4, number, true);
    case SqlType.UINT:
      return view.setUint32(i * 4, number, true);
    case SqlType.FLOAT:
      return view.setFloat32(i * 4, number, true);
    default:
      return view.setFloat64(i * 8, number, true);
  }
}

function encodeStrings(values: readonly Value[]): Uint8Array[] {
  const parts = values.map((value) => encoder.encode(value === null ? '' : String(value)));
  const offsets = new Uint32Array(values.length + 1);
  const nulls = new Uint8Array((values.length + 7) >> 3);
  parts.forEach((part, i) => {
    offsets[i + 1] = offsets[i]! + part.length;
    if (values[i] === null) nulls[i >> 3]! |= 1 << (i & 7);
  });
  return [new Uint8Array(offsets.buffer), nulls, ...parts];
}

/** Drains and closes a cursor. Returns its rows as plain values, grouped by block. */
export function readAll(
  cursor: BlockCursor,
  columns: readonly Column[],
): { ts: number; row: Row }[][] {
  const blocks: { ts: number; row: Row }[][] = [];
  for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
    const rows: { ts: number; row: Row }[] = [];
    const ts = block.ts();
    const vectors = columns.map((_, i) => block.column(i));
    for (let i = 0; i < block.rows; i++) {
      rows.push({
        ts: ts[i]!,
        row: new Map(columns.map(({ colId }, k) => [colId, plain(vectorValue(vectors[k]!, i))])),
      });
    }
    blocks.push(rows);
  }
  cursor.close();
  return blocks;
}

const decoder = new TextDecoder();

/**
 * Converts a vector's value to the model's form: bytes become a string, and integers that fit
 * become numbers.
 */
export function plain(value: null | number | bigint | Uint8Array): Value {
  if (value instanceof Uint8Array) return decoder.decode(value);
  if (typeof value === 'bigint' && value >= -(2n ** 53n) && value <= 2n ** 53n)
    return Number(value);
  return value;
}

/** The time of a table's newest row, and each column's latest value with its time. */
export interface Latest {
  readonly ts: number;
  readonly values: readonly { readonly ts: number; readonly value: Value }[];
}

/** A store together with its expected contents. */
export class StoreModel {
  store: Store;
  columns: Column[];
  readonly options: DbOptions;
  readonly clock: Clock;
  readonly log: Logged[] = [];
  readonly dropped = new Set<number>();
  /** The number of completed compactions. */
  compactions = 0;
  /** The warnings and errors that were logged. */
  readonly warnings: string[] = [];
  /** The format of new files. */
  format: SegmentFormat = 4;
  readonly cache = new PageCache();
  #fs: FileSystem;
  readonly #tables = new Map<number, Map<number, Row>>();
  /** How many records of the log `#tables` reflects. */
  #modelledRecords = 0;

  constructor(fs: FileSystem, clock: Clock, options: DbOptions, columns: Column[]) {
    this.#fs = fs;
    this.clock = clock;
    this.options = options;
    this.columns = columns;
    this.store = this.#open();
  }

  #open(): Store {
    const logger: Logger = {
      ...silentLogger,
      warn: (_, text) => void this.warnings.push(text),
      error: (_, text) => void this.warnings.push(text),
      debug: (_, text) => {
        if (text().includes('compaction')) this.compactions++;
      },
    };
    return Store.open({
      fs: this.#fs,
      dir: '/v/tsdb',
      options: this.options,
      clock: this.clock,
      logger,
      cache: this.cache,
      segmentFormat: () => this.format,
      columnsOf: (tid) => (this.dropped.has(tid) ? undefined : this.columns),
    });
  }

  write(write: Write): void {
    this.#append({ kind: 'write', write });
  }

  drop(tid: number): void {
    this.#append({ kind: 'drop', tid });
  }

  /** Removes a partition; `days` of the options is 1. */
  expire(partition: number): void {
    this.#append({ kind: 'expire', partition });
  }

  deleteRows(tid: number, from: number, to: number): void {
    this.#append({ kind: 'delete', tid, from, to });
  }

  #append(record: Logged): void {
    this.log.push(record);
    if (record.kind === 'drop') this.dropped.add(record.tid);
    this.#apply(this.log.length, record);
  }

  /** The expected rows, by table and time. They are computed on demand, since many tests never read them. */
  get tables(): ReadonlyMap<number, ReadonlyMap<number, Row>> {
    while (this.#modelledRecords < this.log.length)
      this.#applyToModel(this.log[this.#modelledRecords++]!);
    return this.#tables;
  }

  /** Applies a record to the expected rows. */
  #applyToModel(record: Logged): void {
    if (record.kind === 'drop') {
      this.#tables.delete(record.tid);
      return;
    }
    if (record.kind === 'expire') {
      for (const table of this.#tables.values())
        for (const ts of table.keys())
          if (Math.floor(ts / DAY) === record.partition) table.delete(ts);
      return;
    }
    if (record.kind === 'delete') {
      const table = this.#tables.get(record.tid);
      for (const ts of table?.keys() ?? [])
        if (ts >= record.from && ts <= record.to) table!.delete(ts);
      return;
    }
    const { columns, segments, mode = 'insert' } = record.write;
    for (const { tid, rows } of segments) {
      let table = this.#tables.get(tid);
      if (table === undefined) this.#tables.set(tid, (table = new Map()));
      for (const { ts, values } of rows) {
        if (mode !== 'insert') table.delete(ts);
        if (mode === 'erase') continue;
        if (this.options.update === 0 && table.has(ts)) continue;
        const row = new Map(columns.map(({ colId }, i) => [colId, values[i]!]));
        if (this.options.update === 2) fillFrom(row, table.get(ts));
        table.set(ts, row);
      }
    }
  }

  /** Rolls back all later versions, as a replica does after its leader is deposed. */
  undoTo(version: number): void {
    this.log.length = version;
    this.#tables.clear();
    this.#modelledRecords = 0;
    this.dropped.clear();
    for (const record of this.log) if (record.kind === 'drop') this.dropped.add(record.tid);
    this.store.close();
    this.reopen();
  }

  /**
   * Reopens the store, on another file system if one is given, and replays the unflushed records.
   */
  reopen(fs = this.#fs): void {
    this.#fs = fs;
    this.store = this.#open();
    for (let version = this.store.flushedVersion + 1; version <= this.log.length; version++) {
      this.#apply(version, this.log[version - 1]!);
    }
  }

  /** The rows that a cursor should return, ascending. */
  expected(
    tid: number,
    columns: readonly Column[],
    from: number,
    to: number,
  ): { ts: number; row: Row }[] {
    return [...(this.tables.get(tid) ?? [])]
      .filter(([ts]) => ts >= from && ts <= to)
      .sort(([a], [b]) => a - b)
      .map(([ts, row]) => ({
        ts,
        row: new Map(columns.map(({ colId }) => [colId, row.get(colId) ?? null])),
      }));
  }

  /**
   * The latest values that the store has for these tables: the time of each one's newest row, and each
   * column's value. `between` runs wherever the store yields.
   */
  latest(
    tids: readonly number[],
    columns: readonly Column[],
    { from = -Infinity, to = Infinity, skipsNulls = false, between = (): void => {} } = {},
  ): Latest[] {
    const spec = {
      ...this.spec(columns, from, to, false),
      skipsNulls: columns.map(() => skipsNulls),
    };
    const reading = this.store.latest(Uint32Array.from(tids), spec);
    let step = reading.next();
    for (; step.done !== true; step = reading.next()) between();
    const { times, columns: found } = step.value;
    return tids.map((_, i) => ({
      ts: times[i]!,
      values: found.map((one) => ({ ts: one.times[i]!, value: plain(vectorValue(one.values, i)) })),
    }));
  }

  /** What `latest` should return for a table, unless it leaves that to a cursor. */
  expectedLatest(
    tid: number,
    columns: readonly Column[],
    { from = -Infinity, to = Infinity, skipsNulls = false } = {},
  ): Latest {
    const rows = this.expected(tid, columns, from, to);
    const values = columns.map(({ colId }) => {
      const found = (skipsNulls ? rows : rows.slice(-1)).findLast(
        ({ row }) => row.get(colId) !== null,
      );
      return { ts: found?.ts ?? NaN, value: found?.row.get(colId) ?? null };
    });
    return { ts: rows.at(-1)?.ts ?? -Infinity, values };
  }

  spec(columns: readonly Column[], from: number, to: number, descending: boolean): CursorSpec {
    return {
      colIds: columns.map((c) => c.colId),
      types: columns.map((c) => c.type),
      from,
      to,
      descending,
    };
  }

  /** Applies a record to the store. */
  #apply(version: number, record: Logged): void {
    if (record.kind === 'drop') return this.store.dropTables(version, [record.tid]);
    if (record.kind === 'delete') return this.store.deleteRows(version, [record.tid], record);
    if (record.kind === 'expire') return this.store.removePartitions(version, [record.partition]);
    const { write } = record;
    for (const group of readSubmit(encodeWrite(write))) {
      this.store.append(
        version,
        group,
        Uint32Array.from(write.segments, ({ tid }) => tid),
      );
    }
  }
}

/** Fills a row's NULL or missing columns from an older row. */
function fillFrom(row: Map<number, Value>, older: Row | undefined): void {
  for (const [colId, value] of older ?? [])
    if ((row.get(colId) ?? null) === null) row.set(colId, value);
}

export function column(colId: number, type: SqlType): Column {
  return { name: `c${colId}`, type, bytes: typeWidth(type) || 16, colId };
}
