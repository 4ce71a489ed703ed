/** Records about databases, their schemas and their tables. */
import {
  bool,
  bytes,
  f64,
  list,
  mapped,
  since,
  string,
  struct,
  structOf,
  trailing,
  transient,
  tuple,
  u16,
  u32,
  u8,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { SqlType, type DbOptions, type Schema } from '@tdnode/common';
import { createPayload } from '../changes.ts';
import { schema, uids } from '../values.ts';

const PRECISIONS = ['ms', 'us', 'ns'] as const;
/** Set in the precision byte when the options end with `future`. */
const HAS_FUTURE = 0x80;

/** A new option is a `since` field before `future`. */
const options = mapped(
  'options',
  structOf<Omit<DbOptions, 'precision'> & { readonly precisionByte: number }>({
    replica: u8,
    quorum: u8,
    comp: u8,
    walLevel: u8,
    update: u8,
    cacheLast: u8,
    precisionByte: u8,
    days: u32,
    keep: tuple(u32, u32, u32),
    cache: u32,
    blocks: u32,
    minRows: u32,
    maxRows: u32,
    fsync: u32,
    vgroups: since(37, u16),
    alteredUpdate: since(37, u8),
    tracksRemovals: since(37, bool),
    maxSize: since(40, f64),
    sizeShare: transient<number>(),
    future: trailing(u32),
  }),
  ({ precision, ...rest }: DbOptions) => ({
    ...rest,
    precisionByte: PRECISIONS.indexOf(precision) | (rest.future === undefined ? 0 : HAS_FUTURE),
  }),
  ({ precisionByte, ...rest }, reader) => {
    const precision = PRECISIONS[precisionByte & ~HAS_FUTURE];
    if (precision === undefined || precisionByte >= HAS_FUTURE !== 'future' in rest)
      reader.fail(`precision byte ${precisionByte}`);
    return { ...rest, precision: precision! };
  },
);

/** The table placement state after a record: where the next table goes. */
const fill = struct({
  /** Current capacity of each vgroup, in tables. */
  room: u32,
  /** The index of the vgroup that is being filled. */
  current: u16,
});
export type FillMark = TypeOf<typeof fill>;

/** What `max_size` has decided for a database. Times are in ms since 1970. */
const sizeCut = struct({
  /**
   * The limit has removed no row with this or a later timestamp; -Infinity if it has removed none.
   */
  keptFromMs: f64,
  /**
   * Above 0 during the grace period, in which a mistaken limit can be taken back. The mnode leader
   * times the period itself, so this is only the end that was expected at its start.
   */
  graceUntilMs: f64,
});
export type SizeCut = TypeOf<typeof sizeCut>;

/** Child tables of one vgroup, as the payload that its vnodes receive. */
const childRun = struct({ vgId: u32, payload: createPayload });
export type ChildRun = TypeOf<typeof childRun>;

const droppedTable = struct({ name: string, uid: f64, vgId: u32 });
export type DroppedTable = TypeOf<typeof droppedTable>;

const schemaFields = {
  db: string,
  uid: f64,
  name: string,
  isStable: bool,
  created: f64,
  /** The next unassigned ids. Those of dropped columns and tags are not reused. */
  nextColId: u16,
  nextTagId: u16,
  schema,
};

function hasJsonOrVarbinary({ columns, tags }: Schema): boolean {
  return [...columns, ...tags].some(
    ({ type }) => type === SqlType.JSON || type === SqlType.VARBINARY,
  );
}

/** The database variants of `sdbRecord`. */
export const databaseRecords = {
  /** Creates a database, or replaces its options. */
  putDb: variant(6, { name: string, created: f64, options }),
  setAutomaticReplica: variant(87, { db: string, replica: u8 }, { since: 37 }),
  /** From now on, the database is evened out by its load instead of by scores. */
  markSpread: variant(88, { db: string }, { since: 38 }),
  dropDb: variant(7, { name: string, vgIds: list(u32) }),
  /** The grants on the database follow it. */
  renameDb: variant(94, { name: string, newName: string }, { since: 37 }),
  /** Renames a table or supertable. */
  renameTable: variant(95, { db: string, name: string, newName: string }, { since: 37 }),
  /** Creates or replaces the schema of a supertable or a normal table. */
  putSchema: variant(9, schemaFields, {
    alternatives: [
      { tag: 34, fields: schemaFields, isFor: (record) => hasJsonOrVarbinary(record.schema) },
    ],
  }),
  /** Drops a supertable and all its child tables. */
  dropStable: variant(10, { db: string, uid: f64 }),
  /** A normal table whose schema the preceding record created. */
  putNormal: variant(11, { db: string, uid: f64, vgId: u32, fill }),
  putChildren: variant(12, { db: string, created: f64, fill, runs: list(childRun) }),
  /** Drops child or normal tables. */
  dropTables: variant(13, { db: string, tables: list(droppedTable) }),
  /** Sets the number of days for which a supertable's rows are kept. */
  setStableKeep: variant(27, { db: string, uid: f64, days: u32 }),
  /** Replaces the names that `create index` has given to the indexes of a supertable's tags. */
  setTagIndexes: variant(
    140,
    { db: string, uid: f64, indexes: list(struct({ name: string, tagId: u32, created: f64 })) },
    { since: 38 },
  ),
  /** Sets a supertable's `schema_lock`. */
  setSchemaLock: variant(152, { db: string, uid: f64, isLocked: bool }, { since: 39 }),
  /** Counts child or normal tables for the user who has created them. */
  setCreator: variant(
    153,
    { db: string, user: string, runs: list(struct({ firstUid: f64, count: u32 })) },
    { since: 39 },
  ),
  /** Sets the comment of a table or supertable. An empty one removes it. */
  setComment: variant(61, { db: string, uid: f64, comment: string }, { since: 36 }),
  /** Sets `expire_tables`. `setAt` is the time at which it or `keep` was last set. */
  setTableExpiry: variant(98, { db: string, isOn: bool, setAt: f64 }, { since: 37 }),
  /** It is committed before the rows are removed. */
  setSizeCut: variant(166, { db: string, cut: sizeCut }, { since: 40 }),
  /** Sets the `ttl` of a child or normal table, which counts from `setAt`. 0 days remove it. */
  setTtl: variant(99, { db: string, uid: f64, days: u32, setAt: f64 }, { since: 37 }),
  /** Replaces the sealed tables of a vgroup; see the change `seal`. */
  setSealed: variant(100, { db: string, vgId: u32, uids }, { since: 37 }),
  /** Registers tables that their vnodes already have. */
  putTables: variant(40, { db: string, rows: bytes }),
  /** Like `putTables`, but the tables stay invisible in `stage` until `publishTables`. `db` may not exist yet. */
  stageTables: variant(163, { db: string, stage: f64, rows: bytes }, { since: 40 }),
  /** Adds the tables of a stage to a database. */
  publishTables: variant(164, { db: string, stage: f64 }, { since: 40 }),
};
