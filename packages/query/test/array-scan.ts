import { isStringType, isUnsignedType } from '@tdnode/common';
import type { CodedColumn, Column, SqlType, TagValue, Vector } from '@tdnode/common';
import { ownChunk } from '@tdnode/kernels';
import type {
  BlockCursor,
  ColumnStats,
  LatestRows,
  LatestSpec,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
  TableSets,
} from '../src/scan.ts';
import { TABLE_NAME } from '../src/scan.ts';

/**
 * A table whose rows ascend in time. A row's values follow the order of the columns after the time
 * column.
 */
export interface ArrayTable {
  readonly uid: number;
  readonly name: string;
  readonly stableUid: number;
  readonly tags: readonly TagValue[];
  readonly columns: readonly Column[];
  readonly rows: readonly ArrayRow[];
}

export interface ArrayRow {
  readonly ts: number;
  readonly values: readonly TagValue[];
}

export interface ArrayScanOptions {
  readonly blockRows: number;
  readonly hasStats: boolean;
  readonly hasNewestRow: boolean;
  /**
   * The dictionaries that blocks offer for all columns. One of a `block` has some values twice and
   * those of the next rows too. That of the `scan` is one object for all blocks of all tables.
   */
  readonly dictionaries?: 'block' | 'scan' | undefined;
}

/**
 * A `Scan` over plain arrays of rows, for tests. The block size, statistics and latest values are
 * configurable. It counts open cursors, so that a test can check that all were closed.
 */
export class ArrayScan implements Scan {
  readonly #tables: readonly ArrayTable[];
  readonly #options: ArrayScanOptions;
  readonly #shared = new Map<number, Dictionary>();
  openCursors = 0;
  blocksRead = 0;

  constructor(tables: readonly ArrayTable[], options: ArrayScanOptions) {
    this.#tables = tables;
    this.#options = options;
    // Starts the kernels, as a store does.
    ownChunk();
  }

  table(uid: number): ScanTable | undefined {
    const at = this.#tables.findIndex((table) => table.uid === uid);
    return at < 0 ? undefined : scanTable(this.#tables[at]!, at + 1);
  }

  childTables(supertableUid: number): ScanTable[] {
    return this.#tables.flatMap((table, i) =>
      table.stableUid === supertableUid ? [scanTable(table, i + 1)] : [],
    );
  }

  childTableCount(supertableUid: number): number {
    return this.childTables(supertableUid).length;
  }

  open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const source = this.#tables[table.tid - 1]!;
    const rows = source.rows.filter((row) => row.ts >= spec.from && row.ts <= spec.to);
    const blocks: ArrayRow[][] = [];
    for (let i = 0; i < rows.length; i += this.#options.blockRows) {
      blocks.push(rows.slice(i, i + this.#options.blockRows));
    }
    if (spec.descending) blocks.reverse();
    this.openCursors++;
    let isOpen = true;
    return {
      next: () => {
        const block = blocks.shift();
        if (block === undefined) return undefined;
        this.blocksRead++;
        const plain = scanBlock(source, block, spec.colIds, this.#options.hasStats);
        if (this.#options.dictionaries === undefined) return plain;
        const coded: CodedColumn[] = [];
        return {
          ...plain,
          coded: (i) => (coded[i] ??= this.#coded(source, block, spec.colIds[i]!)),
        };
      },
      close: () => {
        if (isOpen) this.openCursors--;
        isOpen = false;
      },
    };
  }

  #coded(table: ArrayTable, rows: readonly ArrayRow[], colId: number): CodedColumn {
    const { type } = table.columns.find((column) => column.colId === colId)!;
    const own = valuesOf(table, rows, colId);
    let dictionary: Dictionary;
    if (this.#options.dictionaries === 'block') {
      const after = table.rows.indexOf(rows.at(-1)!) + 1;
      const unused = valuesOf(table, table.rows.slice(after, after + UNUSED_ROWS), colId);
      dictionary = dictionaryOf(type, [...distinct([...unused, ...own]), own[0]!]);
    } else {
      const all = (): TagValue[] => this.#tables.flatMap((one) => valuesOf(one, one.rows, colId));
      dictionary = this.#shared.get(colId) ?? dictionaryOf(type, distinct(all()));
      this.#shared.set(colId, dictionary);
    }
    const { values, keys } = dictionary;
    const codes = Int32Array.from(own, (value, row) =>
      row % 2 === 0 ? keys.indexOf(keyOf(value)) : keys.lastIndexOf(keyOf(value)),
    );
    return { kind: 'coded', values, size: keys.length, codes };
  }

  countRows(): undefined {
    return undefined;
  }

  get sets(): TableSets | undefined {
    if (!this.#options.hasNewestRow) return undefined;
    const tableAt = (tid: number): ScanTable => scanTable(this.#tables[tid - 1]!, tid);
    const tagOf = (table: ScanTable, colId: number): TagValue =>
      colId === TABLE_NAME ? Buffer.from(table.name) : table.tag(colId);
    return {
      childTids: (uid) => [Uint32Array.from(this.childTables(uid), ({ tid }) => tid)],
      tableAt,
      tags: (tids, colId, type) =>
        makeVector(
          type,
          Array.from(tids, (tid) => tagOf(tableAt(tid), colId)),
        ),
      keyOrders: () => undefined,
      openBatches: () => undefined,
      latest: (tids, spec) =>
        latestOf(
          Array.from(tids, (tid) => this.#tables[tid - 1]!),
          spec,
        ),
    };
  }
}

/** The rows after a block whose values its dictionary has too. */
const UNUSED_ROWS = 3;

interface Dictionary {
  readonly values: Vector;
  /** The `keyOf` each value. */
  readonly keys: readonly string[];
}

function keyOf(value: TagValue): string {
  return Object.is(value, -0) ? '-0' : String(value);
}

function distinct(values: readonly TagValue[]): TagValue[] {
  return [...new Map(values.map((value) => [keyOf(value), value])).values()];
}

function dictionaryOf(type: SqlType, values: readonly TagValue[]): Dictionary {
  return { values: makeVector(type, values), keys: values.map(keyOf) };
}

function* latestOf(
  tables: readonly ArrayTable[],
  spec: LatestSpec,
): Generator<undefined, LatestRows> {
  yield undefined;
  const rows = tables.map((table) => table.rows.filter(({ ts }) => ts >= spec.from));
  const columns = spec.colIds.map((colId, i) => {
    const found = tables.map((table, t) => {
      const at = table.columns.findIndex((column) => column.colId === colId);
      const all = rows[t]!.map(({ ts, values }) => ({ ts, value: values[at - 1] ?? null }));
      return (spec.skipsNulls[i] ? all : all.slice(-1)).findLast(({ value }) => value !== null);
    });
    return {
      times: Float64Array.from(found, (one) => one?.ts ?? NaN),
      values: makeVector(
        spec.columns[i]!.type,
        found.map((one) => one?.value ?? null),
      ),
    };
  });
  const newest = rows.map((own) => own.at(-1)?.ts ?? -Infinity);
  return { times: Float64Array.from(newest, (ts) => (ts > spec.to ? NaN : ts)), columns };
}

function scanTable(table: ArrayTable, tid: number): ScanTable {
  return { uid: table.uid, tid, name: table.name, tag: (colId) => table.tags[colId - 1] ?? null };
}

function scanBlock(
  table: ArrayTable,
  rows: readonly ArrayRow[],
  colIds: readonly number[],
  hasStats: boolean,
): ScanBlock {
  const columns: Vector[] = [];
  return {
    rows: rows.length,
    tsFirst: rows[0]!.ts,
    tsLast: rows.at(-1)!.ts,
    ts: () => Float64Array.from(rows, (row) => row.ts),
    column: (i) => (columns[i] ??= columnOf(table, rows, colIds[i]!)),
    stats: (i) => (hasStats ? statsOf(columnOf(table, rows, colIds[i]!), rows.length) : undefined),
  };
}

function valuesOf(table: ArrayTable, rows: readonly ArrayRow[], colId: number): TagValue[] {
  const at = table.columns.findIndex((column) => column.colId === colId);
  return rows.map((row) => row.values[at - 1] ?? null);
}

function columnOf(table: ArrayTable, rows: readonly ArrayRow[], colId: number): Vector {
  const { type } = table.columns.find((column) => column.colId === colId)!;
  return makeVector(type, valuesOf(table, rows, colId));
}

/** A vector of values of one type. */
export function makeVector(type: SqlType, values: readonly TagValue[]): Vector {
  if (isStringType(type)) return stringVector(values);
  const nullCount = values.filter((value) => value === null).length;
  if (!values.some((value) => typeof value === 'bigint')) {
    return {
      kind: 'f64',
      data: Float64Array.from(values, (value) => (value === null ? NaN : Number(value))),
      nullCount,
    };
  }
  const unsigned = isUnsignedType(type);
  const empty = unsigned ? -1n : -(2n ** 63n);
  const data = BigInt64Array.from(values, (value) =>
    typeof value === 'bigint' || typeof value === 'number'
      ? BigInt.asIntN(64, BigInt(value))
      : empty,
  );
  return { kind: 'i64', data, unsigned, nullCount };
}

function stringVector(values: readonly TagValue[]): Vector {
  const parts = values.map((value) => (value instanceof Uint8Array ? value : new Uint8Array(0)));
  const offsets = new Uint32Array(values.length + 1);
  parts.forEach((part, i) => {
    offsets[i + 1] = offsets[i]! + part.length;
  });
  const nulls = new Uint8Array((values.length + 7) >> 3);
  values.forEach((value, i) => {
    if (value === null) nulls[i >> 3]! |= 1 << (i & 7);
  });
  const nullCount = values.filter((value) => value === null).length;
  const bytes = Uint8Array.from(parts.flatMap((part) => [...part]));
  return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
}

function statsOf(vector: Vector, rows: number): ColumnStats | undefined {
  if (vector.kind !== 'f64') return undefined;
  const values = [...vector.data.subarray(0, rows)];
  const present = values.filter((value) => value === value);
  return {
    nullCount: rows - present.length,
    sum: present.reduce((a, b) => a + b, 0),
    min: Math.min(...present),
    max: Math.max(...present),
    first: values[0]!,
    last: values.at(-1)!,
  };
}
