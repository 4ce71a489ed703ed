/**
 * Version 1 of the calls from a pipe to its target. Clusters are upgraded independently, so a change
 * needs a new version in the path. Table names are the sender's. See docs/protocol/pipes.md.
 */
import {
  bool,
  bytes,
  count,
  f64,
  leaf,
  list,
  maybe,
  nothing,
  oneOf,
  struct,
  text,
  u16,
  u64,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import { COLUMNS_MAX, SqlType, TAGS_MAX, f64Vector, type Batch } from '@tdnode/common';
import {
  call,
  inflowContent,
  precisionShape,
  removedPart,
  service,
  sqlTypeShape,
  tagValue,
  type Call,
  type Service,
} from '@tdnode/contracts';
import { GROUP_TABLES } from '@tdnode/taosc';
import { readColumn, writeColumn } from './columns.ts';

/** Followed by a call's name. */
export const PATH_PREFIX = '/pipe/1/';
/** The type of all bodies. */
export const CONTENT_TYPE = 'application/vnd.tdnode.pipe';

/** The rows of a span, the unit that is compared by a hash. */
export const SPAN_ROWS = 512;
/** The limits of one write. */
export const WRITE_BLOCKS = 256;
/** The limit of the tables in a block. */
export const BLOCK_TABLES = 10_000;

const SPANS_MAX = 4096;
const name = text(256);
const reason = text(8192);

/** The start of every request. */
const sender = struct({
  /** The id of its database. */
  id: f64,
  pipe: name,
  /** Goes before the names of child tables and normal tables. */
  prefix: name,
  tag: maybe(struct({ name, value: text(256) })),
  /** What `open` has returned, or 0. */
  run: f64,
});
export type Sender = TypeOf<typeof sender>;

/** The body of a request for this call. */
export function requestShape<Q>(request: Shape<Q>) {
  return struct({ sender, request });
}

const column = struct({ name, type: sqlTypeShape, bytes: u16 });
export type PipeColumn = TypeOf<typeof column>;

/** A supertable or normal table. Only `define` and `remove` are given its tags. */
const layout = struct({
  name,
  isSupertable: bool,
  columns: list(column, COLUMNS_MAX),
  tags: list(column, TAGS_MAX),
});
export type Layout = TypeOf<typeof layout>;

/** A table or supertable that the target cannot take. */
const conflict = struct({ name, reason });
export type Conflict = TypeOf<typeof conflict>;

const correctionMode = oneOf('replace', 'erase');
export type CorrectionMode = TypeOf<typeof correctionMode>;

const blockHead = struct({ layout, tables: list(struct({ name, rows: count }), BLOCK_TABLES) });

/** Rows of one schema, table after table, with their stored times. */
export interface Block extends TypeOf<typeof blockHead> {
  readonly batch: Batch;
  /** At the sender, set for rows that go by the call `correct`. */
  readonly mode?: CorrectionMode | undefined;
}

const block = leaf<Block>(
  `${blockHead.describe(0)} columns`,
  (out, value) => {
    const { rows, columns } = value.batch;
    blockHead.write(out, value, 0);
    value.layout.columns.forEach(({ type }, i) => writeColumn(out, columns[i]!, type, rows));
  },
  (reader) => {
    const head = blockHead.read(reader, 0);
    const rows = head.tables.reduce((sum, table) => sum + table.rows, 0);
    const columns = head.layout.columns.map(({ type }) => readColumn(reader, type, rows));
    return { ...head, batch: { rows, columns } };
  },
);

const times = leaf<Float64Array>(
  'times',
  (out, values) => {
    out.varint(values.length);
    writeColumn(out, f64Vector(values), SqlType.TIMESTAMP, values.length);
  },
  (reader) => {
    const vector = readColumn(reader, SqlType.TIMESTAMP, reader.varint());
    if (vector.kind === 'f64') return vector.data;
    reader.fail('times that are no doubles');
    return new Float64Array(0);
  },
);

/** The rows of a table in `[from, to]`. The spans of a table ascend. */
const span = struct({ table: name, from: f64, to: f64, times: maybe(times) });
export type Span = TypeOf<typeof span>;

const spanDigest = struct({
  rows: count,
  /** Of all rows or, if the span has `times`, of those at these times. */
  hash: u64,
  /** For each of `times`, 1 if there is a row. */
  present: bytes,
});
export type SpanDigest = TypeOf<typeof spanDigest>;

const status = struct({
  /** The id of the target's database. */
  id: f64,
  precision: precisionShape,
  update: count,
  keepDays: count,
  /** The supertables with a shorter retention. */
  keeps: list(struct({ name, days: count }), 100_000),
  /** When each pipe that copies from it was created. */
  pipesCreated: list(f64, 10_000),
  run: f64,
  progress: inflowContent.progress,
});
export type TargetStatus = TypeOf<typeof status>;

const definition = struct({
  layout,
  /** Child tables, with a value for each of the layout's tags. */
  tables: list(struct({ name, tags: list(tagValue, TAGS_MAX) }), GROUP_TABLES),
  /** `fill` sets only the tags that are NULL. `check` changes nothing, and reports what it would change. */
  mode: oneOf('overwrite', 'fill', 'check'),
});
export type Definition = TypeOf<typeof definition>;

const written = struct({
  conflicts: list(conflict, 1_000_000),
  rows: count,
  /** The rows that the target's `keep` or `future` does not allow, and the reason for one. */
  rejected: count,
  reason,
});
export type Written = TypeOf<typeof written>;

function pipeCall<Q, R>(request: Shape<Q>, response: Shape<R>): Call<Q, R> {
  return call({ isIdempotent: true, request, response });
}

/** What a call changes is final when it returns. */
export const targetCalls = service('pipe', {
  /** Undefined if the database does not exist. */
  status: pipeCall(nothing, maybe(status)),
  /** Begins a run, which ends all earlier ones. */
  open: pipeCall(nothing, status),
  save: pipeCall(struct(inflowContent), status),
  /** Creates or extends a schema, and creates child tables or sets their tags. */
  define: pipeCall(definition, list(conflict, GROUP_TABLES)),
  /** Extends schemas, but creates no tables. */
  write: pipeCall(list(block, WRITE_BLOCKS), written),
  /** Like `write`, for rows that replace or erase stored ones. Undefined if the target is too old for that. */
  correct: pipeCall(
    struct({ mode: correctionMode, blocks: list(block, WRITE_BLOCKS) }),
    maybe(written),
  ),
  digest: pipeCall(struct({ layout, spans: list(span, SPANS_MAX) }), list(spanDigest, SPANS_MAX)),
  /** Leaves alone the tables that cannot be the sender's. */
  remove: pipeCall(
    struct({ layout, tables: list(name, GROUP_TABLES), part: removedPart }),
    list(conflict, GROUP_TABLES),
  ),
});

export type TargetService = Service<typeof targetCalls>;
