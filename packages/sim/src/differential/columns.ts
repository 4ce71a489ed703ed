/** The schema of the samples' supertable, and the encoding of their rows for a vnode. */
import {
  ColumnForm,
  SqlType,
  storedNanoseconds,
  type Precision,
  type Schema,
} from '@tdnode/common';
import type { Values } from './sample.ts';

/** A value that is written, or NULL. */
type Written = number | bigint | string | null;

interface SampleColumn {
  readonly name: keyof Values;
  readonly type: SqlType;
  readonly bytes: number;
  readonly pack: (values: readonly Written[]) => ArrayBufferView;
}

const numbers =
  (array: { from(list: readonly number[]): ArrayBufferView }, none: number): SampleColumn['pack'] =>
  (values) =>
    array.from(values.map((value) => (value === null ? none : Number(value))));

/** The columns after the timestamp, in order. */
const COLUMNS: readonly SampleColumn[] = [
  { name: 'i', type: SqlType.INT, bytes: 4, pack: numbers(Int32Array, -(2 ** 31)) },
  { name: 'd', type: SqlType.DOUBLE, bytes: 8, pack: numbers(Float64Array, NaN) },
  {
    name: 'b',
    type: SqlType.BIGINT,
    bytes: 8,
    pack: wide,
  },
  { name: 's', type: SqlType.BINARY, bytes: 8, pack: strings },
  { name: 'k', type: SqlType.SMALLINT, bytes: 2, pack: numbers(Int16Array, -(2 ** 15)) },
  { name: 'o', type: SqlType.BOOL, bytes: 1, pack: numbers(Uint8Array, 2) },
  { name: 'x', type: SqlType.UTINYINT, bytes: 1, pack: numbers(Uint8Array, 255) },
  { name: 'f', type: SqlType.FLOAT, bytes: 4, pack: numbers(Float32Array, NaN) },
  {
    name: 'u',
    type: SqlType.UBIGINT,
    bytes: 8,
    pack: (values) => BigUint64Array.from(values, (value) => BigInt(value ?? 2n ** 64n - 1n)),
  },
  { name: 'n', type: SqlType.NCHAR, bytes: 8, pack: strings },
  {
    name: 'w',
    type: SqlType.TIMESTAMP,
    bytes: 8,
    // Stored as ticks, unlike the primary timestamp.
    pack: wide,
  },
];

/** The names of the columns after the timestamp. */
export const NAMES = COLUMNS.map(({ name }) => name);

/** The supertable schema of every sample. */
export const schema: Schema = {
  version: 1,
  columns: [
    { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 },
    ...COLUMNS.map(({ name, type, bytes }, at) => ({ name, type, bytes, colId: at + 2 })),
  ],
  tags: [
    { name: 'g', type: SqlType.INT, bytes: 4, colId: 1 },
    { name: 'p', type: SqlType.BINARY, bytes: 8, colId: 2 },
  ],
};

/** A column of a submit payload. */
interface PackedColumn {
  readonly colId: number;
  readonly type: SqlType;
  readonly form: ColumnForm;
  readonly data: readonly Uint8Array[];
}

/** Encodes rows as columns, the timestamp first. */
export function packRows(
  rows: readonly ({ readonly ts: bigint } & { readonly [name in keyof Values]: Written })[],
  precision: Precision,
): PackedColumn[] {
  const packed = (colId: number, data: ArrayBufferView, form: ColumnForm): PackedColumn => ({
    colId,
    type: schema.columns[colId - 1]!.type,
    form,
    data: [new Uint8Array(data.buffer as ArrayBuffer, data.byteOffset, data.byteLength)],
  });
  const times = Float64Array.from(rows, ({ ts }) =>
    precision === 'ns' ? storedNanoseconds(ts) : Number(ts),
  );
  return [
    packed(1, times, ColumnForm.WIDE_AS_DOUBLE),
    ...COLUMNS.map(({ name, pack }, at) =>
      packed(at + 2, pack(rows.map((row) => row[name])), ColumnForm.NATIVE),
    ),
  ];
}

function wide(values: readonly Written[]): BigInt64Array {
  return BigInt64Array.from(values, (value) => BigInt(value ?? -(2n ** 63n)));
}

/** Encodes a string column: offsets, NULL bitmap, bytes. */
function strings(values: readonly Written[]): Uint8Array {
  const texts = values.map((value) => new TextEncoder().encode(String(value ?? '')));
  const offsets = new Uint32Array(values.length + 1);
  const nulls = new Uint8Array((values.length + 7) >> 3);
  texts.forEach((text, n) => {
    offsets[n + 1] = offsets[n]! + text.length;
    if (values[n] === null) nulls[n >> 3]! |= 1 << (n & 7);
  });
  return Buffer.concat([new Uint8Array(offsets.buffer), nulls, ...texts]);
}
