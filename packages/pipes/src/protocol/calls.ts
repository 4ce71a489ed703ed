/**
 * The calls from a pipe to its target. Clusters are upgraded independently, so a change needs a new
 * version in the path. Names and ids are the sender's. See docs/internals/protocols/pipes.md.
 */
import {
  advisory,
  bool,
  bytes,
  count,
  f64,
  leaf,
  list,
  maybe,
  nothing,
  oneOf,
  optional,
  struct,
  text,
  u16,
  u64,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import {
  COLUMNS_MAX,
  SqlType,
  f64Vector,
  type Batch,
  type ByteReader,
  type ByteWriter,
} from '@tdnode/common';
import {
  call,
  inflowContent,
  precisionShape,
  removedPart,
  service,
  sqlTypeShape,
  tableCursor,
  tagList,
  tagValues,
  type Call,
  type Service,
} from '@tdnode/contracts';
import { GROUP_TABLES } from '@tdnode/coordinator';
import { readColumn, readDoubles, writeColumn } from './columns.ts';

/** The path of version 2, which a call's name follows. */
export const CALLS_PATH = '/pipe/2/';
/** The level at which the shapes of version 2 are encoded, whatever the levels of the two clusters. */
export const CALLS_LEVEL = 37;

/** The type of all bodies. */
export const CONTENT_TYPE = 'application/vnd.tdnode.pipe';

/** The rows of a span, the unit that is compared by a hash. */
export const SPAN_ROWS = 512;
/** The limits of one write. */
export const WRITE_BLOCKS = 256;
/** The limit of the tables in a block. */
export const BLOCK_TABLES = 10_000;
/** The limit of the spans in a call. */
export const SPANS_MAX = 4096;

const SUPERTABLES_MAX = 100_000;

const name = text(256);
const reason = text(8192);

/** A field that may be absent. */
function omissible<T>(shape: Shape<T>) {
  return advisory(CALLS_LEVEL, shape);
}

/** Without a uid, a table is found by its name. */
const table = { name, uid: omissible(f64) };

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
  /** What its database was created with, and so what an inserted row does to a stored one. */
  update: omissible(count),
  /** Whether a pipe without a prefix has copied the target's tables to it. */
  isMirror: omissible(bool),
});
export type Sender = TypeOf<typeof sender>;

/** The body of a request for this call. */
export function requestShape<Q>(request: Shape<Q>) {
  return struct({ sender, request });
}

const column = struct({ name, type: sqlTypeShape, bytes: u16, colId: omissible(count) });
export type PipeColumn = TypeOf<typeof column>;

/** A supertable or normal table. Only `define` and `remove` are given its tags. */
const layout = struct({
  ...table,
  isSupertable: bool,
  columns: list(column, COLUMNS_MAX),
  tags: tagList(column),
});
export type Layout = TypeOf<typeof layout>;

/** A table or supertable that the target has not taken as it was sent. */
const conflict = struct({
  ...table,
  reason,
  /**
   * - `stopped`, the default: it can take no rows.
   * - `missing`: it has no copy, and the request may not make one.
   * - `held`: the copy of `holder` has its name.
   * - `misnamed`: it takes rows, but a rename was refused.
   * - `shared`: it takes rows, but another source writes it too.
   * - `differs`: it takes rows, but has kept another value of a tag.
   * - `superset`: a check has found the value of an earlier tag where the source has NULL.
   */
  kind: omissible(oneOf('stopped', 'missing', 'held', 'misnamed', 'shared', 'differs', 'superset')),
  holder: omissible(struct({ name, uid: f64 })),
});
export type Conflict = TypeOf<typeof conflict>;

const blockHead = struct({
  layout,
  tables: list(struct({ name, rows: count }), BLOCK_TABLES),
  /**
   * What a row does to a stored one: `fill` keeps that, `replace` overwrites the layout's columns,
   * and `erase` deletes it. Default: as the sender's `update` says. All blocks of a write have one mode.
   */
  mode: omissible(oneOf('fill', 'replace', 'erase')),
});

/** Rows of one schema, table after table, with their stored times. */
export interface Block extends TypeOf<typeof blockHead> {
  readonly tables: readonly BlockTable[];
  readonly batch: Batch;
}

interface BlockTable {
  readonly name: string;
  readonly uid?: number;
  readonly rows: number;
}

/** As a column, consecutive uids compress to almost nothing. A missing one is NULL. */
function writeUids(out: ByteWriter, tables: readonly BlockTable[]): void {
  const uids = new Float64Array(tables.map(({ uid }) => uid ?? NaN));
  writeColumn(out, f64Vector(uids), SqlType.BIGINT, uids.length);
}

function readUids(reader: ByteReader, tables: readonly BlockTable[]): BlockTable[] {
  const uids = readDoubles(reader, tables.length);
  return tables.map((one, i) => {
    const uid = uids[i] ?? NaN;
    return Number.isNaN(uid) ? one : { name: one.name, uid, rows: one.rows };
  });
}

const block: Shape<Block> = {
  ...blockHead,
  describe: (level) => `${blockHead.describe(level)} uids columns`,
  write(out, value, level) {
    const { rows, columns } = value.batch;
    blockHead.write(out, value, level);
    writeUids(out, value.tables);
    value.layout.columns.forEach(({ type }, i) => writeColumn(out, columns[i]!, type, rows));
  },
  read(reader, level) {
    const head = blockHead.read(reader, level);
    const tables = readUids(reader, head.tables);
    const rows = tables.reduce((sum, one) => sum + one.rows, 0);
    const columns = head.layout.columns.map(({ type }) => readColumn(reader, type, rows));
    return { ...head, tables, batch: { rows, columns } };
  },
};

const times = leaf<Float64Array>(
  'times',
  (out, values) => {
    out.varint(values.length);
    writeColumn(out, f64Vector(values), SqlType.TIMESTAMP, values.length);
  },
  (reader) => readDoubles(reader, reader.varint()),
);

/** The rows of a table in `[from, to]`. The spans of a table ascend. */
const span = struct({ table: name, uid: omissible(f64), from: f64, to: f64, times: maybe(times) });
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
  keeps: list(struct({ name, days: count }), SUPERTABLES_MAX),
  /** When each pipe that copies from it was created. */
  pipesCreated: list(f64, 10_000),
  run: f64,
  progress: inflowContent.progress,
  /** Whether another database has sent tables with this prefix. */
  hasOtherSender: omissible(bool),
});
export type TargetStatus = TypeOf<typeof status>;

/** Child tables, with a value for each of a layout's tags. */
const taggedTables = list(struct({ ...table, tags: tagValues }), GROUP_TABLES);

/** A group's tables, and its schema. */
const GROUP_ENTRIES = GROUP_TABLES + 1;

const definition = struct({
  layout,
  tables: taggedTables,
  /** `fill` sets only the tags that are NULL. `check` changes nothing, and reports what it would change. */
  mode: oneOf('overwrite', 'fill', 'check'),
  /** The ids of the tags that have just been set, which `fill` overwrites too. */
  newerTags: omissible(tagList(count)),
  /** Whether no copy may be made, because the sender is not going to send its rows. */
  onlyExisting: omissible(bool),
  /** Whether a table may be one whose drop was copied, under the uid that a restore has given it. */
  isRestored: omissible(bool),
  /** The source may have forgotten its renames since these ms since 1970. */
  restoredTo: omissible(f64),
  /** Whether a repair is making both ends equal, so that reused columns and tags need no more care. */
  endsHistory: omissible(bool),
  /** Whether the source has dropped these tables, so that they take no name away from another. */
  isDropped: omissible(bool),
  /** The answers to conflicts with a `holder`: whether the source still has those tables. */
  holders: omissible(list(struct({ uid: f64, exists: bool }), 2 * GROUP_ENTRIES)),
});
export type Definition = TypeOf<typeof definition>;

const written = struct({
  conflicts: list(conflict, 1_000_000),
  rows: count,
  /** The rows that the target's `keep` or `future` does not allow, and the reason for one. */
  rejected: count,
  reason,
  /** The inserted rows that have met stored ones, which `update 0` keeps. */
  discarded: omissible(count),
});
export type Written = TypeOf<typeof written>;

/** `isCopy` is false for a table that this sender has never written. */
const listedTable = struct({ ...table, isCopy: bool });
export type ListedTable = TypeOf<typeof listedTable>;

const listing = struct({
  schemas: list(
    struct({ ...table, isSupertable: bool, tables: list(listedTable, BLOCK_TABLES) }),
    BLOCK_TABLES + SUPERTABLES_MAX,
  ),
  /** Omitted after the last table. */
  next: optional(tableCursor),
});

const description = struct({
  /** The sender's columns and tags, with the target's types and without ids. */
  layout,
  tables: taggedTables,
  /** The columns that may have values which are not from the sender's, up to a stored time. */
  reused: list(struct({ name, until: f64 }), COLUMNS_MAX),
});
export type Description = TypeOf<typeof description>;

const spans = list(span, SPANS_MAX);

function pipeCall<Q, R>(request: Shape<Q>, response: Shape<R>): Call<Q, R> {
  return call({ isIdempotent: true, request, response });
}

/** What a call changes is final when it returns. */
export const targetCalls = service('pipe', {
  /** Undefined if the database does not exist. */
  status: pipeCall(nothing, maybe(status)),
  /** Begins a run, which ends all earlier ones. */
  open: pipeCall(nothing, status),
  save: pipeCall(
    struct({ ...inflowContent, problem: omissible(reason), lagMs: omissible(f64) }),
    status,
  ),
  /** Creates, undrops, renames or extends a schema and its child tables, and sets their tags. */
  define: pipeCall(definition, list(conflict, GROUP_TABLES)),
  /** Extends schemas, but creates no tables. */
  write: pipeCall(list(block, WRITE_BLOCKS), written),
  digest: pipeCall(struct({ layout, spans }), list(spanDigest, SPANS_MAX)),
  /** Leaves alone the tables that cannot be the sender's. */
  remove: pipeCall(
    struct({
      layout,
      tables: list(name, GROUP_TABLES),
      uids: omissible(list(maybe(f64), GROUP_TABLES)),
      part: removedPart,
    }),
    list(conflict, GROUP_TABLES),
  ),
  /** Lists the tables that may be the sender's: all, or those of one supertable. */
  list: pipeCall(struct({ supertable: maybe(struct(table)), after: tableCursor }), listing),
  /** Undefined if the schema has no copy. The request needs no columns. */
  describe: pipeCall(
    struct({ layout, tables: list(struct(table), GROUP_TABLES) }),
    maybe(description),
  ),
  /** Returns the first rows of the spans, with the target's types, and the spans that are left. */
  read: pipeCall(struct({ layout, spans }), struct({ block, rest: spans })),
  /** The source has gone back in time, so it may give its ids to other tables. */
  forgetIds: pipeCall(nothing, nothing),
  /** The time in ms from which on the target's `max_size`, if it has one, has removed no rows. */
  keptFrom: pipeCall(nothing, f64),
});

export type TargetService = Service<typeof targetCalls>;

/** Whether a table with this conflict takes no rows. */
export function stopsRows({ kind = 'stopped' }: Conflict): boolean {
  return kind === 'stopped' || kind === 'missing' || kind === 'held';
}
