/** Typed rows from a user's program, such as taosdump, on serverPort. Authorized like a statement. */
import {
  COLUMNS_MAX,
  TAGS_MAX,
  decodeBatch,
  encodeBatch,
  type Batch,
  type SqlType,
} from '@tdnode/common';
import { name, precision, tagValue } from '../codec/service-shapes.ts';
import {
  blob,
  bool,
  count,
  list,
  malformed,
  optional,
  struct,
  text,
  u8,
  type Shape,
} from '../codec/shape.ts';
import { MAX_ROW_WRITE_BYTES } from '../limits/limits.ts';
import {
  MAX_ROW_REFUSALS,
  type RowRefusal,
  type RowSet,
  type RowSetColumn,
  type RowSetTable,
  type RowWrite,
  type RowsWritten,
} from '../services/row-set.ts';

/** Where rows are sent. */
export const ROW_WRITE_PATH = '/rpc/sql/write';

const MAX_SETS = 10_000;
const MAX_TABLES = 10_000;
const REASON_BYTES = 4096;

const batchBytes = blob(MAX_ROW_WRITE_BYTES);

/** A batch from outside the cluster is decoded from a copy, so that wrong lengths cannot reach other memory. */
const foreignBatch: Shape<Batch> = {
  describe: `batch(${batchBytes.describe})`,
  write: (writer, value) => batchBytes.write(writer, encodeBatch(value)),
  read(reader) {
    const encoded = batchBytes.read(reader);
    if (reader.error !== undefined) return { rows: 0, columns: [] };
    try {
      return decodeBatch(new Uint8Array(encoded));
    } catch (error) {
      throw malformed(`a batch: ${String(error)}`);
    }
  },
};

const rowSet = struct<RowSet>({
  db: name,
  supertable: optional(name),
  tagNames: optional(list(name, TAGS_MAX)),
  precision: optional(precision),
  columns: list(
    struct<RowSetColumn>({ name: optional(name), type: u8 as Shape<SqlType> }),
    COLUMNS_MAX,
  ),
  tables: list(
    struct<RowSetTable>({ name, rows: count, tags: list(tagValue, TAGS_MAX) }),
    MAX_TABLES,
  ),
  batch: foreignBatch,
});

/** The request. */
export const rowWrite = struct<RowWrite>({ sets: list(rowSet, MAX_SETS), isPartial: bool });

/** The response. */
export const rowsWritten = struct<RowsWritten>({
  rows: count,
  expired: count,
  refused: count,
  refusals: list(
    struct<RowRefusal>({ table: name, row: count, reason: text(REASON_BYTES) }),
    MAX_ROW_REFUSALS,
  ),
});
