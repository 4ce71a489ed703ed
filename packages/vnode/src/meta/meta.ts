import { crc32 } from 'node:zlib';
import {
  ErrorCode,
  SqlType,
  TaosError,
  exactText,
  type Column,
  type Schema,
  type TagValue,
} from '@tdnode/common';
import {
  EncodedTables,
  NO_TAG_HASH,
  VNODE_TABLE_BYTES,
  keepsTags,
  schemaMemoryBytes,
  tagValueHash,
  valueHashOf,
  type Change,
  type CreateTables,
  type MarkChange,
  type SchemaExpiry,
  type VnodeCatalog,
} from '@tdnode/contracts';
import { TABLE_NAME } from '@tdnode/query';
import { ChangeSenders } from './change-senders.ts';
import { SeriesIndex } from './series-index.ts';
import { TableMap, type AddedTable } from './table-map.ts';
import { TableMarks, outdatedPlacement, sealedTable } from './table-marks.ts';
import { TableWatches } from './table-watches.ts';
import { findTag, replaceTag, roundFloats, withStoredTags } from './tag-codec.ts';
import { TagGuard } from './tag-guard.ts';
import { TagIndex } from './tag-index.ts';
import { TidList } from './tid-list.ts';

const encoder = new TextEncoder();

/** The state of a schema none of whose rows have expired. */
export const NO_EXPIRY: SchemaExpiry = {
  days: Infinity,
  sinceMs: Infinity,
  removedBefore: -Infinity,
};

/** A supertable or the schema of a normal table, as the vnode keeps it. */
export interface MetaSchema {
  /** Number within this vnode, from 1. */
  readonly number: number;
  readonly uid: number;
  name: string;
  readonly isSupertable: boolean;
  schema: Schema;
  /** Type of each column by colId, or 0 if there is no such column. */
  typeOf: Uint8Array;
  /** The child tables of a supertable, or the one normal table. */
  readonly tids: TidList;
  /** Indexes of the tags that filters have used, by colId. */
  readonly tagIndexes: Map<number, TagIndex>;
  /** How often the schema, or a name or tag of one of its tables, has changed since the vnode was opened. */
  revision: number;
  expiry: SchemaExpiry;
  /** The dropped columns that can be brought back, whose values flushes and compactions keep. */
  keptColumns: readonly Column[];
}

/**
 * A vnode's table metadata: versioned schemas, tables and tags. It is a state machine over changes
 * (docs/internals/formats/change.md): `check` rejects changes that must not be logged, and
 * `applyAll` is deterministic and accepts everything that any release has logged. `marks` lists the
 * tables that are hidden (dropped, but not purged yet) or moved (to another vgroup, by a split).
 *
 * Invariants:
 * - Tids are assigned in WAL order.
 * - A table's schema number refers to a live schema.
 * - A supertable's tid list has all its live child tables, and may also have dropped ones.
 */
export class Meta {
  readonly tables = new TableMap();
  readonly series = new SeriesIndex(this.tables);
  readonly marks = new TableMarks();
  readonly senders = new ChangeSenders();
  readonly tagGuard = new TagGuard();
  readonly watches = new TableWatches();
  /** Sequence number of the last applied change from the mnode. */
  lastChange = 0;
  /** Whether the change `corrected` was applied. A checkpoint keeps it no more than deletes. */
  hasCorrections = false;
  /** Whether the change `trackRemovals` was applied. */
  tracksRemovals = false;
  /** Counts the changes that hide, move or bring back tables or columns. */
  purposeChanges = 0;
  #hasKeptColumns: boolean | undefined;
  readonly #schemas = new Map<number, MetaSchema>();
  #byNumber: (MetaSchema | undefined)[] = [undefined];
  /** The cached number of hidden and moved tables. It is cleared when they or the marks change. */
  #unservedTables: number | undefined;
  #schemaBytes = 0;

  /** The memory that the tables and schemas hold until they are purged. */
  get heldBytes(): number {
    const { size, valueBytes } = this.tables;
    return size * VNODE_TABLE_BYTES + valueBytes + this.#schemaBytes;
  }

  /** The schemas in creation order. */
  schemas(): Iterable<MetaSchema> {
    return this.#schemas.values();
  }

  /** The schema of a supertable or a normal table. */
  schema(uid: number): MetaSchema | undefined {
    return this.#schemas.get(uid);
  }

  /** The schema of a table, or undefined if the table was dropped. */
  schemaOf(tid: number): MetaSchema | undefined {
    return this.tables.has(tid) ? this.#byNumber[this.tables.schema(tid)] : undefined;
  }

  /** The columns whose values a table stores, or undefined if it was dropped. */
  columnsOf(tid: number): readonly Column[] | undefined {
    const schema = this.schemaOf(tid);
    return schema && storedColumnsOf(schema);
  }

  /** Whether any dropped column can be brought back. */
  get hasKeptColumns(): boolean {
    this.#hasKeptColumns ??= [...this.schemas()].some(({ keptColumns }) => keptColumns.length > 0);
    return this.#hasKeptColumns;
  }

  name(tid: number): string {
    return exactText(this.tables.name(tid));
  }

  tag(tid: number, colId: number): TagValue {
    const { tables } = this;
    return findTag(tables.tagsChunk(tid), colId, tables.tagsStart(tid));
  }

  /** The hash of a live table's current tags. */
  tagHashOf(tid: number): number {
    const known = this.series.knownHashOf(tid);
    return known === NO_TAG_HASH ? this.series.hashOf(tid, this.schemaOf(tid)!.schema.tags) : known;
  }

  /**
   * Returns the index of a supertable's tag, creating it if needed. It may not cover the newest
   * tables yet.
   */
  tagIndex(schema: MetaSchema, colId: number): TagIndex {
    let index = schema.tagIndexes.get(colId);
    if (index === undefined) schema.tagIndexes.set(colId, (index = new TagIndex()));
    return index;
  }

  /** All tag values of a child table in schema order, or undefined if there is no such table. */
  tagsOf(uid: number): TagValue[] | undefined {
    const tid = this.tables.find(uid);
    return this.schemaOf(tid)?.schema.tags.map(({ colId }) => this.tag(tid, colId));
  }

  /** Summarizes the tables, for the mnode to compare with its own. */
  catalog(withTables: boolean): VnodeCatalog {
    const { tables, lastChange } = this;
    const schemas = withTables ? [...this.schemas()] : [];
    const tableUids = new Float64Array(withTables ? tables.size : 0);
    const nameHashes = new Uint32Array(tableUids.length);
    for (let tid = 1, at = 0; at < tableUids.length; tid++) {
      if (!tables.has(tid)) continue;
      tableUids[at] = tables.uid(tid);
      nameHashes[at++] = crc32(tables.name(tid));
    }
    const schemaUids = Float64Array.from(schemas, ({ uid }) => uid);
    const schemaVersions = Uint32Array.from(schemas, ({ schema }) => schema.version);
    return { lastChange, tableUids, schemaUids, schemaVersions, nameHashes };
  }

  /**
   * Throws for changes that are out of sequence, that refer to a supertable, schema version or
   * table that this vnode does not have, or that set tags or delete rows of a hidden or moved
   * table. Also throws for a delete from a supertable that was planned before the last split, and
   * for a tag that `tagGuard` refuses.
   */
  check(changes: readonly Change[]): void {
    const schemas = new Map<number, Schema>();
    const creations: CreateTables[] = [];
    const { marks } = this;
    this.tagGuard.check(changes);
    let lastSplit = 0;
    for (const change of changes) {
      if (change.kind === 'placement') ({ lastSplit } = change);
      if (change.kind === 'deleteRows' && change.isStable && lastSplit < marks.lastSplit)
        throw outdatedPlacement(marks.lastSplit);
      // The mnode has ordered this after the table's drop and before its return.
      if (change.kind === 'deleteRows' && change.isOfCopies === true) continue;
      if (change.kind === 'deleteRows' && change.isDropped === true && marks.hidden.has(change.uid))
        continue;
      if (change.kind === 'setTag' || change.kind === 'deleteRows') this.checkWritable(change.uid);
      if (change.kind === 'sequence' && change.after !== this.lastChange)
        throw outOfSequence(change.after, this.lastChange);
      if (change.kind === 'putSchema') schemas.set(change.uid, change.schema);
      if (change.kind === 'createTables') {
        const schema = schemas.get(change.schemaUid) ?? this.#schemas.get(change.schemaUid)?.schema;
        if (schema === undefined || !fits(change, schema)) throw unknownTable(change.schemaUid);
        creations.push(change);
      }
      if (change.kind !== 'setTag' || this.tables.find(change.uid) !== 0) continue;
      if (!creations.some((creation) => creates(creation, change.uid)))
        throw unknownTable(change.uid);
    }
  }

  /** Throws if a table or supertable is hidden or sealed, or has moved to another vgroup. */
  checkWritable(uid: number): void {
    const { hidden, moved, sealed } = this.marks;
    if (hidden.has(uid)) throw unknownTable(uid);
    if (sealed.has(uid)) throw sealedTable(uid);
    const split = moved.get(uid);
    if (split !== undefined) throw outdatedPlacement(split);
  }

  /** Number of tables that are neither hidden nor moved. */
  get servedTables(): number {
    if (this.marks.isEmpty) return this.tables.size;
    return this.tables.size - (this.#unservedTables ??= this.#countUnserved());
  }

  #countUnserved(): number {
    const { hidden, moved } = this.marks;
    let count = 0;
    const countTable = (uid: number): void => {
      const schema = this.schemaOf(this.tables.find(uid));
      if (schema !== undefined && !(schema.isSupertable && hidden.has(schema.uid))) count++;
    };
    for (const uid of hidden) {
      const schema = this.#schemas.get(uid);
      if (schema?.isSupertable === true) count += schema.tids.size;
      else countTable(uid);
    }
    for (const uid of moved.uids()) if (!hidden.has(uid)) countTable(uid);
    return count;
  }

  /**
   * Applies the changes of one payload and returns the tids of dropped tables.
   *
   * Release 0.1.0 could log a table with more tag values than its supertable had tags, and then
   * failed at that table. This method stops at the same table, so that later tables get the tids
   * under which their rows were flushed. The mnode creates the skipped tables when it next compares
   * its tables with this vnode's.
   */
  applyAll(changes: readonly Change[]): number[] {
    let gone: number[] = [];
    for (const change of changes) {
      if (change.kind === 'createTables') {
        if (!this.#createTables(change)) break;
        continue;
      }
      const dropped = this.apply(change);
      // Reuse the first list instead of copying it, because one change may drop a million tables.
      if (gone.length === 0) gone = dropped;
      else for (const tid of dropped) gone.push(tid);
    }
    return gone;
  }

  /** Applies one change and returns the tids of dropped tables. */
  apply(change: Change): number[] {
    switch (change.kind) {
      case 'sequence':
        this.lastChange = change.last;
        return [];
      case 'corrected':
        this.hasCorrections = true;
        return [];
      case 'trackRemovals':
        this.tracksRemovals = true;
        return [];
      case 'setExpiry': {
        const schema = this.#schemas.get(change.uid);
        if (schema !== undefined) schema.expiry = change.expiry;
        return [];
      }
      case 'inheritRemoval': {
        const schema = this.#schemas.get(change.uid);
        if (schema !== undefined && schema.expiry.removedBefore < change.removedBefore)
          schema.expiry = { ...schema.expiry, removedBefore: change.removedBefore };
        return [];
      }
      case 'keepColumns': {
        const schema = this.#schemas.get(change.uid);
        if (schema !== undefined) schema.keptColumns = change.columns;
        this.#hasKeptColumns = undefined;
        this.purposeChanges++;
        return [];
      }
      case 'once':
        this.senders.record(change);
        return [];
      case 'putSchema':
        this.#putSchema(change);
        return [];
      case 'createTables':
        this.#createTables(change);
        return [];
      case 'rename':
        this.#rename(change);
        return [];
      case 'dropTables':
        return this.#dropTables(change.uids);
      case 'dropStable':
        return this.#dropSupertable(change.uid);
      case 'copy':
      case 'deleteRows':
      case 'keepDeleted':
      case 'trimUndoLog':
        // The store and the undo log apply these.
        return [];
      case 'guardTags':
        this.tagGuard.begin(change.number);
        return [];
      case 'announced':
        // Only `check` needs it.
        return [];
      case 'setTag':
        this.#setTag(change);
        return [];
      default:
        return this.#applyMarkChange(change);
    }
  }

  #setTag({ uid, colId, value }: Extract<Change, { kind: 'setTag' }>): void {
    const tid = this.tables.find(uid);
    if (tid === 0) return;
    const schema = this.schemaOf(tid)!;
    const old = this.tag(tid, colId);
    if (old !== null) this.tagGuard.noteReplaced(tagValueHash(schema.uid, colId, valueHashOf(old)));
    this.tables.setTags(tid, replaceTag(this.tables.tags(tid), colId, value));
    this.#noteChange(tid, colId);
    this.series.invalidate(schema, [tid]);
  }

  /** A normal table has its name twice: as a table and as a schema. */
  #rename({ uid, name }: { readonly uid: number; readonly name: string }): void {
    const schema = this.#schemas.get(uid);
    if (schema !== undefined) schema.name = name;
    const tid = this.tables.find(uid);
    if (tid === 0) return;
    this.tables.setName(tid, encoder.encode(name));
    this.#noteChange(tid, TABLE_NAME);
  }

  /** Outdates what was derived from a live table's tag or name. */
  #noteChange(tid: number, colId: number): void {
    const schema = this.schemaOf(tid)!;
    schema.tagIndexes.delete(colId);
    schema.revision++;
    this.watches.endAll();
  }

  #applyMarkChange(change: MarkChange): number[] {
    if (change.kind === 'reveal') this.#rename(change);
    if (change.kind !== 'seal' && change.kind !== 'placement') this.purposeChanges++;
    if (change.kind !== 'placement') {
      this.#unservedTables = undefined;
      this.watches.endAll();
    }
    return this.#dropTables(this.marks.apply(change));
  }

  #putSchema(change: Extract<Change, { kind: 'putSchema' }>): void {
    const { uid, name, isStable: isSupertable, schema } = change;
    const known = this.#schemas.get(uid);
    const typeOf = typesByColId(schema);
    if (known !== undefined) {
      if (schema.version < known.schema.version) return;
      if (!keepsTags(known.schema.tags, schema.tags))
        this.series.invalidate(known, known.tids.all());
      this.#schemaBytes += schemaMemoryBytes(schema) - schemaMemoryBytes(known.schema);
      known.name = name;
      known.schema = schema;
      known.typeOf = typeOf;
      known.revision++;
      this.watches.endAll();
      return;
    }
    const number = this.#byNumber.length;
    const [tids, tagIndexes] = [new TidList(), new Map<number, TagIndex>()];
    const made = {
      number,
      uid,
      name,
      isSupertable,
      schema,
      typeOf,
      tids,
      tagIndexes,
      revision: 0,
      expiry: NO_EXPIRY,
      keptColumns: [],
    };
    this.#schemas.set(uid, made);
    this.#schemaBytes += schemaMemoryBytes(schema);
    this.#byNumber.push(made);
  }

  /**
   * Creates the tables that do not exist yet. Returns false if it stopped at a table with more tag
   * values than the schema has tags.
   */
  #createTables({ schemaUid, layout, tables }: CreateTables): boolean {
    const schema = this.#schemas.get(schemaUid);
    if (schema === undefined) return true;
    const tagIds = layout?.tagIds ?? schema.schema.tags.map(({ colId }) => colId);
    for (const table = EncodedTables.of(tables).rows(); table.next();) {
      if (this.tables.find(table.uid) !== 0) continue;
      if (table.tagCount > tagIds.length) return false;
      this.restoreTable(schema, withStoredTags(tagIds, table));
      this.watches.endAll();
      if (!this.marks.isEmpty && this.#isUnserved(table.uid, schema))
        this.#unservedTables = undefined;
    }
    return true;
  }

  /** Adds a table: from a checkpoint under its old tid, or a new one under the next tid. */
  restoreTable(schema: MetaSchema, table: AddedTable, tid?: number): void {
    const { tables } = this;
    const added = tables.add(table, schema.number, tid);
    schema.tids.add(added);
    if (!schema.schema.tags.some(isFloat)) return;
    const tags = tables.tags(added);
    const rounded = roundFloats(tags, schema.schema.tags);
    if (rounded !== tags) tables.setTags(added, rounded);
  }

  #isUnserved(uid: number, schema: MetaSchema): boolean {
    const { hidden, moved } = this.marks;
    return hidden.has(uid) || hidden.has(schema.uid) || moved.has(uid);
  }

  /** Returns the tids of those that existed. */
  #dropTables(uids: Iterable<number>): number[] {
    const gone: number[] = [];
    for (const uid of uids) {
      const tid = this.tables.find(uid);
      this.marks.forget(uid);
      if (tid === 0) continue;
      this.#dropTable(tid);
      gone.push(tid);
    }
    return gone;
  }

  #dropTable(tid: number): void {
    const schema = this.#byNumber[this.tables.schema(tid)]!;
    this.#unservedTables = undefined;
    this.tables.remove(tid);
    this.series.forget(tid);
    if (!schema.isSupertable) this.#forget(schema);
    else if (schema.tids.noteRemoved(this.#isLive)) {
      schema.tagIndexes.clear();
      this.series.invalidate(schema, []);
    }
  }

  readonly #isLive = (tid: number): boolean => this.tables.has(tid);

  #dropSupertable(uid: number): number[] {
    const schema = this.#schemas.get(uid);
    this.marks.forget(uid);
    this.#unservedTables = undefined;
    if (schema === undefined) return [];
    const gone: number[] = [];
    for (const tid of schema.tids.all()) if (this.tables.has(tid)) gone.push(tid);
    if (!this.marks.isEmpty) for (const tid of gone) this.marks.forget(this.tables.uid(tid));
    this.tables.removeAll(gone);
    this.series.invalidate(schema, gone);
    this.#forget(schema);
    return gone;
  }

  #forget(schema: MetaSchema): void {
    this.#schemas.delete(schema.uid);
    this.#schemaBytes -= schemaMemoryBytes(schema.schema);
    if (schema.keptColumns.length > 0) this.#hasKeptColumns = undefined;
    this.#byNumber[schema.number] = undefined;
  }
}

/**
 * Whether this vnode has the schema version that the change was made for, and no table has more tag
 * values than there are tags.
 */
function fits({ layout, tables }: CreateTables, schema: Schema): boolean {
  if (layout !== undefined && layout.schemaVersion > schema.version) return false;
  const count = (layout?.tagIds ?? schema.tags).length;
  return EncodedTables.of(tables).maxTags <= count;
}

function isFloat({ type }: Column): boolean {
  return type === SqlType.FLOAT;
}

function creates({ tables }: CreateTables, uid: number): boolean {
  for (const table = EncodedTables.of(tables).rows(); table.next();)
    if (table.uid === uid) return true;
  return false;
}

/**
 * Caches the results of `storedColumnsOf`, by `keptColumns`. A flush asks for the columns of every
 * table, and recognizes equal columns by the identity of their array.
 */
const storedColumns = new WeakMap<
  readonly Column[],
  { readonly schema: Schema; readonly all: readonly Column[] }
>();

/** The current columns of a schema and its kept ones, by ascending id. */
export function storedColumnsOf({ schema, keptColumns }: MetaSchema): readonly Column[] {
  if (keptColumns.length === 0) return schema.columns;
  const known = storedColumns.get(keptColumns);
  if (known?.schema === schema) return known.all;
  // A column is in both lists just before its drop, and just after that is undone.
  const byId = new Map([...keptColumns, ...schema.columns].map((one) => [one.colId, one]));
  const all = [...byId.values()].sort((a, b) => a.colId - b.colId);
  storedColumns.set(keptColumns, { schema, all });
  return all;
}

function typesByColId(schema: Schema): Uint8Array {
  let highest = 0;
  for (const { colId } of schema.columns) highest = Math.max(highest, colId);
  const types = new Uint8Array(highest + 1);
  for (const { colId, type } of schema.columns) types[colId] = type;
  return types;
}

/** The error for numbered changes that do not follow this vnode's last one. */
export function outOfSequence(after: number, lastChange: number): TaosError {
  return new TaosError(ErrorCode.TDB_INVALID_ACTION, undefined, {
    detail: `these changes follow number ${after}, and this vnode's last is ${lastChange}`,
  });
}

/** The error for an operation on a table that this vnode does not have. */
export function unknownTable(uid: number): TaosError {
  return new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, {
    detail: `this vnode has no table with uid ${uid}; it was dropped, or not created yet`,
  });
}
