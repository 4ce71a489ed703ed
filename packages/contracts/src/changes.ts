/**
 * Changes to a vnode's tables, sent by the mnode or a coordinator. A payload is a list of changes,
 * which is logged verbatim and applied atomically. See docs/internals/formats/change.md.
 */
import {
  bool,
  bytes,
  decodeStored,
  f64,
  list,
  since,
  string,
  struct,
  transient,
  u16,
  u32,
  union,
  variant,
  withOwnLevel,
  type Member,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import { ByteReader, ByteWriter, ErrorCode, TaosError } from '@tdnode/common';
import { Level } from './levels.ts';
import { newTables } from './new-tables.ts';
import { columns, schema, tagValue, uids } from './values.ts';

/** Which tags the values of new child tables belong to. */
const tagLayout = struct({
  /** The version of the supertable's schema that they were created under. */
  schemaVersion: u32,
  tagIds: list(u16),
});

const createFields = {
  schemaUid: f64,
  /** If omitted, the values are in the order of the vnode's schema, as release 0.1.0 wrote them. */
  layout: transient<TypeOf<typeof tagLayout>>(),
  tables: newTables,
};

/** Creates child tables of the supertable `schemaUid`, or the normal table of that schema, which has no tags. */
const createTables = variant(2, createFields, {
  alternatives: [
    {
      tag: 8,
      fields: { ...createFields, layout: tagLayout },
      isFor: ({ layout }) => layout !== undefined,
    },
  ],
});

/** What a vnode records about the expired rows of a supertable or normal table. */
const schemaExpiry = struct({
  /** A `keep` of at most `days` has hidden its rows since `sinceMs`. Both are Infinity until one has. */
  days: f64,
  sinceMs: f64,
  /** The stored time from which `keep` has removed no row. It never decreases. */
  removedBefore: f64,
  /** `max_size` has removed no row that was written after `version`, and none after `atMs` by the mnode's clock. */
  lastCut: since(Level.measuredCuts, struct({ version: f64, atMs: f64 })),
});
export type SchemaExpiry = TypeOf<typeof schemaExpiry>;

const SEQUENCE_TAG = 7;

/** One change to a vnode's tables. */
export const change = withOwnLevel(
  union({
    /** Creates or replaces the schema of a supertable or a normal table. */
    putSchema: variant(1, { uid: f64, name: string, isStable: bool, schema }),
    createTables,
    dropTables: variant(3, { uids }),
    /** Drops a supertable's schema and all its child tables. */
    dropStable: variant(4, { uid: f64 }),
    setTag: variant(5, { uid: f64, colId: u16, value: tagValue }),
    /** Renames a table or supertable. */
    rename: variant(19, { uid: f64, name: string }, { since: 37 }),
    /** Deletes the rows in `[from, to]` of a table, or of all child tables of a supertable. */
    deleteRows: variant(6, {
      uid: f64,
      isStable: bool,
      from: f64,
      to: f64,
      /** A continuous query takes back a result, so those that read it must follow. */
      isRetraction: since(36, bool),
      /** The sender knows that the table is dropped, so that is no reason to refuse. */
      isDropped: since(39, bool),
      /** Only in retention records: the child tables that it leaves out. */
      exceptUids: since(Level.measuredCuts, uids),
      /** The rows are copies that a merge has made and no client has seen, so no feed reports it. */
      isOfCopies: since(Level.exactMerges, bool),
    }),
    /**
     * First in a payload of the mnode's change stream. The vnode accepts the payload only if
     * `after` is the number of its last change, which then becomes `last`.
     */
    sequence: variant(SEQUENCE_TAG, { after: f64, last: f64 }),
    /**
     * Hides dropped tables or supertables, which keep their rows for `undrop`. With `isComplete`,
     * the list replaces the hidden set, and no table stays sealed.
     */
    hide: variant(9, { isComplete: bool, uids }),
    /** Restores a hidden table or supertable. A table gets the given `name`. */
    reveal: variant(10, { uid: f64, name: string }),
    /**
     * Stops writes to these tables, because they move to vgroup `target`. Splits after the one to
     * `after` were aborted, and their tables stay. With `target` equal to `after` and no tables, it
     * only aborts those splits.
     */
    release: variant(11, { after: u32, target: u32, uids }),
    /** Drops the tables that moved to vgroups up to `upTo`. */
    purgeMoved: variant(12, { upTo: u32 }),
    /** The deletes of this payload were planned after the vgroup's split to `lastSplit`. */
    placement: variant(13, { lastSplit: u32 }),
    /** Replaces the set of tables whose writes wait while the mnode decides whether they have expired. */
    seal: variant(21, { uids }, { since: 37 }),
    /** Only in retention records, like the next. */
    setExpiry: variant(24, { uid: f64, expiry: schemaExpiry }, { since: 37 }),
    /** From here on, each `removedBefore` also covers the removals of lower feature levels. */
    trackRemovals: variant(25, {}, { since: 37 }),
    /** First in a payload that a pipe has copied from the database with this id. */
    copy: variant(14, { copiedFrom: f64 }, { since: 36 }),
    /** Last in a payload that may be sent again. The vnode applies each number of a sender once. */
    once: variant(15, { sender: f64, number: f64 }, { since: 37 }),
    /** Only in the meta log: a submit has replaced or erased rows, which that log does not list. */
    corrected: variant(16, {}, { since: 37 }),
    /**
     * Saves the rows that this payload deletes in the undo log, and with them the windows of
     * `rollups` that begin before `before`. All deletes of the payload have the same range and
     * schema.
     */
    keepDeleted: variant(
      26,
      { undoId: f64, rollups: list(struct({ uid: f64, before: f64 })) },
      { since: 38 },
    ),
    /** The undo log discards the statements with ids below `nextId`, except for `keptIds`. */
    trimUndoLog: variant(27, { nextId: f64, keptIds: uids }, { since: 38 }),
    /** Replaces the list of a schema's dropped columns whose values stay in its rows. */
    keepColumns: variant(
      28,
      {
        uid: f64,
        columns,
        /** A dropped column or tag is back with its values. */
        hasReturned: since(39, bool),
      },
      { since: 38 },
    ),
    /**
     * From here on, the vnode refuses a `setTag` that the mnode has not been told of (see
     * `announced`). `number` is this change's own number in the mnode's stream, or 0 if the mnode
     * will not read the vnode's tag values afterwards.
     */
    guardTags: variant(29, { number: f64 }, { since: 40 }),
    /** The mnode knows the values that this payload's `setTag` changes assign. */
    announced: variant(30, {}, { since: 40 }),
    /** Raises a schema's `removedBefore`, because it gets a table that has lost rows elsewhere. */
    inheritRemoval: variant(31, { uid: f64, removedBefore: f64 }, { since: Level.exactMerges }),
  }),
);
export type Change = TypeOf<typeof change>;

/** The changes of undrop, split and expiry, which mark tables instead of altering them. */
export type MarkChange = Member<
  Change,
  'hide' | 'reveal' | 'release' | 'purgeMoved' | 'placement' | 'seal'
>;

/** The change that makes a payload's deletes undoable. */
export type KeepDeleted = Member<Change, 'keepDeleted'>;

/** The shape of a change payload. */
export const changeList = list(change);

/** An encoded payload inside a record. Its level is that of its changes. Read as a view. */
function payloadOf<T>(changes: Shape<T>): Shape<Uint8Array> {
  const { levels } = changes;
  return {
    ...bytes,
    levels,
    levelOf: (payload) =>
      levels.length === 0 ? 0 : changes.levelOf(decodeStored(changes, payload, 'change payload')),
  };
}

/** A payload of any changes, inside a record. */
export const changePayload = payloadOf(changeList);

/** Encodes changes that are applied together. */
export function encodeChanges(values: readonly Change[]): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter(256);
  changeList.write(writer, values, 0);
  return writer.copy();
}

/** The size at which `encodeInPayloads` begins another payload. It is far below the limit of a message. */
const PAYLOAD_BYTES = 8 * 1024 * 1024;

/** Encodes a list of changes that grows with the number of tables, as one or more payloads. */
export function encodeInPayloads(values: readonly Change[]): Uint8Array<ArrayBuffer>[] {
  const payloads: Uint8Array<ArrayBuffer>[] = [];
  const body = new ByteWriter(256);
  let count = 0;
  const endPayload = (): void => {
    const writer = new ByteWriter(body.length + 8);
    writer.varint(count);
    writer.bytes(body.view());
    payloads.push(writer.copy());
    body.reset();
    count = 0;
  };
  for (const value of values) {
    if (body.length >= PAYLOAD_BYTES) endPayload();
    change.write(body, value, 0);
    count++;
  }
  endPayload();
  return payloads;
}

/** Decodes a change payload, of which new tables stay views. Throws CorruptionError without a file name. */
export function decodeChanges(payload: Uint8Array): readonly Change[] {
  return decodeStored(changeList, payload, 'change payload');
}

const creations = list(withOwnLevel(union({ createTables })));

/** The change that creates tables. */
export type CreateTables = Member<Change, 'createTables'>;

/** A payload that only creates tables, inside a record. Finding its level needs no decoding. */
export const createPayload = payloadOf(creations);

/** Like `decodeChanges`, for a payload that only creates tables. */
export function decodeCreations(payload: Uint8Array): readonly CreateTables[] {
  return decodeStored(creations, payload, 'change payload');
}

/** Concatenates the changes of several payloads into one. */
export function joinChanges(payloads: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const readers = payloads.map((payload) => new ByteReader(payload));
  const writer = new ByteWriter(1024);
  writer.varint(readers.reduce((sum, reader) => sum + reader.varint(), 0));
  readers.forEach(({ offset }, i) => writer.bytes(payloads[i]!.subarray(offset)));
  return writer.copy();
}

/** The numbers at the start of a payload of the mnode's stream. Throws for any other payload. */
export function sequenceOf(payload: Uint8Array): Member<Change, 'sequence'> {
  const reader = new ByteReader(payload);
  const first = reader.varint() === 0 ? undefined : change.read(reader, 0);
  if (first?.kind === 'sequence' && reader.error === undefined) return first;
  throw new TaosError(ErrorCode.TDB_MESSED_MSG, undefined, {
    detail: 'the changes have no numbers',
  });
}

/** Whether a payload needs no `once`, because it is empty or part of the mnode's numbered stream. */
export function isRepeatablePayload(payload: Uint8Array): boolean {
  const reader = new ByteReader(payload);
  return reader.varint() === 0 || reader.u8() === SEQUENCE_TAG;
}
