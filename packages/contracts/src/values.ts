/** Shapes of the values that records, changes, fragments and calls share. */
import {
  advisory,
  blob,
  bool,
  count,
  f64,
  leaf,
  list,
  malformed,
  mapped,
  oneOf,
  optional,
  since,
  string,
  struct,
  structOf,
  text,
  transient,
  tuple,
  u16,
  u32,
  u8,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import {
  RecentValues,
  TAGS_MAX,
  decodeBatch,
  encodeBatch,
  isPostgresDialect,
  isSqlDialect,
  isSqlType,
  type Batch,
  type ByteReader,
  type ByteWriter,
  type Column,
  type DbOptions,
  type Precision,
  type Schema,
  type SqlDialect,
  type SqlType,
  type TagValue,
  type VgId,
} from '@tdnode/common';
import { MAX_LARGE_BYTES } from './limits.ts';

const MAX_RESULT_COLUMNS = 4_500;
const MAX_NAME_BYTES = 256;

/** The name of a database, table, column or user, in a message. */
export const name = text(MAX_NAME_BYTES);

/**
 * The name of a database or table that a client asks for, which may have any length. One that does
 * not fit is cut. It is then still too long to exist, so the receiver answers as for the whole name.
 */
export const soughtName: Shape<string> = {
  ...name,
  write: (writer, value, level) => name.write(writer, cutToFit(value), level),
};

function cutToFit(value: string): string {
  if (value.length * 3 <= MAX_NAME_BYTES) return value;
  const { read } = new TextEncoder().encodeInto(value, new Uint8Array(MAX_NAME_BYTES));
  return value.slice(0, read);
}

/** `fqdn:port`. */
export const endPoint = text(256);
/** A vgroup's id, in a message. */
export const vgId = count as Shape<VgId>;
/** Table uids. */
export const uids = list(f64);
/** The unit of timestamps. */
export const precision: Shape<Precision> = oneOf('ms', 'us', 'ns');
/** What a user may do unless grants say otherwise. */
export const privilege = oneOf('super', 'writable', 'readable');

/** A byte that is validated by `isValid`. */
export function checkedByte<T extends number>(
  what: string,
  isValid: (value: number) => boolean,
): Shape<T> {
  return mapped<T, number>(
    what,
    u8,
    (value) => value,
    (value, reader) => {
      if (!isValid(value)) reader.fail(`unknown ${what} ${value}`);
      return value as T;
    },
  );
}

/** The number of a dialect, from a client, which knows no levels. */
export const dialectByte = checkedByte<SqlDialect>('dialect', isSqlDialect);

/** The number of a dialect, between dnodes or stored. */
export const sqlDialect: Shape<SqlDialect> = {
  ...dialectByte,
  levels: [37, 38],
  levelOf(dialect) {
    if (isPostgresDialect(dialect)) return 37;
    return dialect === 33 ? 38 : 0;
  },
};

/** TDengine's type number. */
export const sqlType = checkedByte<SqlType>('data type', isSqlType);

/** The first byte of an encoded tag value. */
export const ValueTag = { null: 0, number: 1, negative: 2, bytes: 3, unsigned: 4 } as const;

/**
 * A tag's value or a constant: a tag byte, then nothing, an f64, 64 bits, or a length and bytes,
 * which are read as a copy.
 */
export const tagValue = leaf<TagValue>('tagValue', writeTagValue, readTagValue);

/** A list with an item for each tag of a supertable, which may include `OVERFLOW_TAG`. */
export function tagList<T>(item: Shape<T>): Shape<readonly T[]> {
  const narrow = list(item, TAGS_MAX);
  const wide = list(item, TAGS_MAX + 1);
  return {
    ...wide,
    describe: (level) => (level >= 40 ? wide : narrow).describe(level),
  };
}

/** One value per tag of a supertable. */
export const tagValues = tagList(tagValue);

/** Validates a tag value like `tagValue.read`, and moves past it. */
export function skipTagValue(reader: ByteReader): void {
  const tag = reader.u8();
  if (tag === ValueTag.bytes) reader.skip(reader.varint());
  else if (tag > ValueTag.unsigned) reader.fail(`unknown kind of value ${tag}`);
  else if (tag !== ValueTag.null) reader.skip(Float64Array.BYTES_PER_ELEMENT);
}

function writeTagValue(writer: ByteWriter, value: TagValue): void {
  if (value === null) {
    writer.u8(ValueTag.null);
  } else if (typeof value === 'number') {
    writer.u8(ValueTag.number);
    writer.f64(value);
  } else if (typeof value === 'bigint') {
    if (value < -(2n ** 63n) || value >= 2n ** 64n) throw malformed('integer exceeds 64 bits');
    writer.u8(value < 0n ? ValueTag.negative : ValueTag.unsigned);
    writer.i64(BigInt.asIntN(64, value));
  } else {
    writer.u8(ValueTag.bytes);
    writer.varint(value.length);
    writer.bytes(value);
  }
}

function readTagValue(reader: ByteReader): TagValue {
  const tag = reader.u8();
  if (tag === ValueTag.number) return reader.f64();
  if (tag === ValueTag.negative) return reader.i64();
  if (tag === ValueTag.unsigned) return BigInt.asUintN(64, reader.i64());
  if (tag === ValueTag.bytes) return sharedCopy(reader.bytes(reader.varint()));
  if (tag !== ValueTag.null) reader.fail(`unknown kind of value ${tag}`);
  return null;
}

const recentTags = new RecentValues<Uint8Array>();

/** Tag values are never modified, so thousands of new tables can share the equal ones. */
function sharedCopy(value: Uint8Array): Uint8Array {
  const recent = recentTags.find(value, 0, value.length);
  if (recent !== undefined) return recent;
  const copy = new Uint8Array(value);
  recentTags.add(value, 0, value.length, copy);
  return copy;
}

const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** Doubles in little-endian bytes, which are read as a copy. */
export const f64Array = mapped<Float64Array, Uint8Array>(
  'f64s',
  blob(MAX_LARGE_BYTES),
  bytesOf,
  (raw) => new Float64Array(new Uint8Array(raw).buffer, 0, raw.length >> 3),
);

/** Like `f64Array`. */
export const u32Array = mapped<Uint32Array, Uint8Array>(
  'u32s',
  blob(MAX_LARGE_BYTES),
  bytesOf,
  (raw) => new Uint32Array(new Uint8Array(raw).buffer, 0, raw.length >> 2),
);

/** A column or a tag. */
export const column = structOf<Column>({ colId: u16, type: sqlType, bytes: u16, name: string });

/** The columns or the tags of a table. */
export const columns = list(column);

/** The columns and tags of a table. */
export const schema = structOf<Schema>({ version: u32, columns, tags: columns });

/**
 * A batch (docs/internals/protocols/batch.md). An untrusted one is decoded from a copy, so that
 * wrong lengths cannot reach other memory.
 */
export function batchOf(maxBytes: number, { isTrusted }: { isTrusted: boolean }): Shape<Batch> {
  return mapped('batch', blob(maxBytes), encodeBatch, (encoded, reader) => {
    try {
      if (reader.error === undefined)
        return decodeBatch(isTrusted ? encoded : new Uint8Array(encoded));
    } catch (error) {
      reader.fail(`a batch: ${String(error)}`);
    }
    return { rows: 0, columns: [] };
  });
}

/** A database's options, in a message. records/databases.ts has their stored form. */
export const dbOptions = structOf<DbOptions>({
  replica: f64,
  quorum: f64,
  days: f64,
  keep: tuple(f64, f64, f64),
  cache: f64,
  blocks: f64,
  minRows: f64,
  maxRows: f64,
  comp: f64,
  walLevel: f64,
  fsync: f64,
  update: f64,
  cacheLast: f64,
  precision,
  future: optional(count),
  vgroups: transient<number>(),
  alteredUpdate: since(37, count),
  tracksRemovals: advisory(37, bool),
  maxSize: since(40, f64),
  sizeShare: since(40, f64),
});

/** A column of a result, as `column_meta` prints it. */
export const resultColumn = struct({
  /** The limit is high because expressions produce long names. */
  name: text(65_536),
  type: sqlType,
  bytes: f64,
  /** Set for a TIMESTAMP whose unit is not the database's, as in `show` statements. */
  precision: optional(precision),
});
export type ResultColumn = TypeOf<typeof resultColumn>;

/** The columns of a result. */
export const resultColumns = list(resultColumn, MAX_RESULT_COLUMNS);

/** How long a vnode keeps flushed WAL for the readers of its change feed. */
export const feedKeep = struct({ ms: f64, bytes: f64 });
export type FeedKeep = TypeOf<typeof feedKeep>;
