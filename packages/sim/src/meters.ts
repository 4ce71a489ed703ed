/**
 * The database of the simulated vnodes: one supertable with a few child tables. Each client write
 * is one row, whose value determines its table and timestamp. Timestamps are spread over several
 * days, so that files overlap.
 */
import {
  ColumnForm,
  SqlType,
  encodeSubmit,
  type DbOptions,
  type Schema,
  type VgId,
} from '@tdnode/common';
import { encodeChanges, type VnodeConfig } from '@tdnode/contracts';

/** The supertable's uid. */
export const METERS = 1000;
/** The colId of the value column. */
export const VALUE_COLUMN = 2;
/** The start of virtual time, which is later than all rows. */
export const BEGIN_MS = 1_600_000_000_000;

const TABLES = 5;
/** New tables are used after this many values. */
const VALUES = 60;
const FIRST_UID = 2000;
/** A prime, so that the multiples of `TIME_STRIDE` are distinct modulo it. */
const TIMES = 200_003;
const TIME_STRIDE = 104_729;
const ROW_MS = 1000;

const schema: Schema = {
  version: 1,
  columns: [
    { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 },
    { name: 'value', type: SqlType.DOUBLE, bytes: 8, colId: VALUE_COLUMN },
  ],
  tags: [{ name: 'groupid', type: SqlType.INT, bytes: 4, colId: 1 }],
};

const OPTIONS: DbOptions = {
  replica: 1,
  quorum: 1,
  days: 1,
  keep: [3650, 3650, 3650],
  cache: 16,
  blocks: 6,
  minRows: 10,
  maxRows: 200,
  comp: 2,
  walLevel: 1,
  fsync: 3000,
  update: 0,
  cacheLast: 0,
  precision: 'ms',
};

/** The vnode's configuration, with the `changed` options overridden. */
export function metersConfig(
  changed: Partial<DbOptions>,
  replicas: VnodeConfig['replicas'],
): VnodeConfig {
  return { vgId: 2 as VgId, db: 'power', options: { ...OPTIONS, ...changed }, replicas };
}

/** The uid of the table that a value is written to. */
export function uidOf(value: number): number {
  return FIRST_UID + TABLES * Math.floor(value / VALUES) + (value % TABLES);
}

/** Whether a value's table gets no more writes, given that the latest value is `newest`. */
export function isFull(value: number, newest: number): boolean {
  return Math.floor(value / VALUES) < Math.floor(newest / VALUES);
}

/** The row's timestamp, which is unique per value. */
export function timeOf(value: number): number {
  return BEGIN_MS - TIMES * ROW_MS + ((value * TIME_STRIDE) % TIMES) * ROW_MS;
}

/** The change that creates a table, and the supertable if necessary. */
export function createTable(uid: number): Uint8Array<ArrayBuffer> {
  return encodeChanges([
    { kind: 'putSchema', uid: METERS, name: 'meters', isStable: true, schema },
    {
      kind: 'createTables',
      schemaUid: METERS,
      tables: [{ uid, name: `t${uid}`, tags: [uid] }],
    },
  ]);
}

/** The change that drops a value's table. */
export function dropTable(value: number): Uint8Array<ArrayBuffer> {
  return encodeChanges([{ kind: 'dropTables', uids: [uidOf(value)] }]);
}

/** The change that deletes a value's row. */
export function deleteRow(value: number): Uint8Array<ArrayBuffer> {
  const at = timeOf(value);
  return encodeChanges([
    { kind: 'deleteRows', uid: uidOf(value), isStable: false, from: at, to: at },
  ]);
}

/** The submit that writes a value's row. */
export function insertRow(value: number): Uint8Array<ArrayBuffer> {
  const bytes = (data: Float64Array): Uint8Array => new Uint8Array(data.buffer);
  const source = {
    schemaUid: METERS,
    schemaVersion: schema.version,
    rows: 1,
    segments: 1,
    uids: [uidOf(value)],
    rowCounts: [1],
    columns: [
      {
        colId: 1,
        type: SqlType.TIMESTAMP,
        form: ColumnForm.WIDE_AS_DOUBLE,
        data: [bytes(Float64Array.of(timeOf(value)))],
      },
      {
        colId: VALUE_COLUMN,
        type: SqlType.DOUBLE,
        form: ColumnForm.NATIVE,
        data: [bytes(Float64Array.of(value))],
      },
    ],
  };
  return encodeSubmit(source);
}
