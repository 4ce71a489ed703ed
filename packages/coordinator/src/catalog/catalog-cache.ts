import {
  ByteWriter,
  NameMap,
  outgrow,
  updateOf,
  type DbOptions,
  type TagValue,
  type VgId,
} from '@tdnode/common';
import {
  tagValues,
  type CatalogChange,
  type DbMeta,
  type MnodeService,
  type TableMeta,
} from '@tdnode/contracts';
import { decodeName, type InsertCatalog, type InsertName, type TableSchema } from '@tdnode/sql';
import { CacheInvalidator } from './cache-invalidator.ts';

/** The maximum number of cached tables, and the bytes that each takes with a typical name. */
const MAX_TABLES = 2_000_000;
const TABLE_BYTES = 90;
/** The maximum number of schema slots (entries of `#schemas`), including invalidated ones. */
const MAX_SCHEMAS = 65_536;
/** A schema takes about as much memory as this many tables. */
const TABLES_PER_SCHEMA = 10;
/**
 * The cache is cleared to reclaim the ordinals of evicted tables only if there are at least this
 * many, since all other tables must then be looked up again.
 */
const MIN_UNUSED_TABLES = 10_000;
/** The share of its entries that a full cache keeps. */
const KEPT_SHARE = 7 / 8;
/**
 * After this many evictions, which together remove twice the cache's size, the cache is cleared
 * unless most of its tables were used.
 */
const EVICTIONS_PER_REVIEW = 16;
/** The schema slot of a table whose schema was evicted. */
const NO_SCHEMA = 0xffffffff;

interface Database {
  readonly meta: DbMeta;
  readonly tables: NameMap;
}

/**
 * A supertable or normal table with a `keep` of its own or a rollup, so that the database's `keep`
 * alone does not decide whether an old row is accepted.
 */
export interface LimitedSchema {
  readonly database: DbMeta;
  /** The first of its tables that was looked up. */
  readonly table: TableMeta;
}

const encoder = new TextEncoder();
const keyWriter = new ByteWriter();

/**
 * Caches databases and tables so that an insert can resolve a table from the bytes of its name.
 * Each database has a hash map from names to ordinals, which index typed arrays, so there is no
 * object per table. A supertable and its child tables share one schema slot, an entry of
 * `#schemas`.
 *
 * The mnode's change notifications evict a table or a whole database. Evicting a supertable
 * invalidates its schema slot, so its child tables are looked up again. A full cache evicts its
 * newest entries. Any entry may be stale: a vnode then rejects the write, and the write is retried (see
 * write/run-write.ts). Selects read it through `SelectCatalog`, which knows when none is.
 */
export class CatalogCache implements InsertCatalog {
  readonly invalidator: CacheInvalidator;
  /** The last database that was found not to exist. */
  missingDatabase: string | undefined;
  #databases: (Database | undefined)[] = [];
  #databaseNames = new NameMap();
  /** The same ordinals, for names that are strings. */
  readonly #databaseOrdinals = new Map<string, number>();
  #uids = new Float64Array(64);
  #vgIds = new Int32Array(64);
  #schemaOf = new Uint32Array(64);
  #supertableFlags = new Uint8Array(64);
  /** Whether a table was used since the last review. */
  #usedFlags = new Uint8Array(64);
  #tables = 0;
  /** The ordinals of evicted tables, which are not reused until the cache is cleared. */
  #unusedTables = 0;
  /** An undefined slot is invalidated; the tables that refer to it count as not cached. */
  #schemas: (TableSchema | undefined)[] = [];
  #schemaByUid = new Map<number, number>();
  #limitedSchemas = new Map<number, LimitedSchema>();
  /** By database, a map from supertable name to schema uid. */
  #uidBySupertable = new Map<string, Map<string, number>>();
  /** The child tables that were found by their tags, by the encoded values. */
  readonly #series = new WeakMap<TableSchema, NameMap>();
  /** The first table that was added with each schema. */
  readonly #examples = new WeakMap<TableSchema, TableMeta>();
  #seriesKeyBytes = 0;
  #generation = 0;
  #evictions = 0;
  /** The running loads that no eviction may interrupt. */
  #protectedLoads = 0;
  #isEvicting = false;
  readonly #mnode: MnodeService;
  readonly #maxTables: number;

  constructor(mnode: MnodeService, limitBytes = Infinity) {
    this.#maxTables = Math.min(MAX_TABLES, limitBytes / TABLE_BYTES);
    this.#mnode = mnode;
    this.invalidator = new CacheInvalidator(mnode, (change) => this.#invalidate(change));
  }

  /** Stops listening to the mnode. */
  close(): void {
    this.invalidator.close();
  }

  /**
   * Increases with every invalidation, so that callers can tell whether earlier lookups may be
   * stale.
   */
  get generation(): number {
    return this.#generation;
  }

  /** How often `makeRoom` has removed entries. */
  get evictions(): number {
    return this.#evictions;
  }

  get size(): number {
    return this.#tables;
  }

  /** By schema uid. */
  get limitedSchemas(): ReadonlyMap<number, LimitedSchema> {
    return this.#limitedSchemas;
  }

  findDatabase(name: InsertName): number {
    return find(this.#databaseNames, name);
  }

  /**
   * Like `findDatabase`, for a name exactly as it is stored, without case folding. Returns -1 if
   * the database is not cached.
   */
  databaseOrdinal(name: string): number {
    return this.#databaseOrdinals.get(name) ?? -1;
  }

  findTable(database: number, name: InsertName): number {
    const names = this.#databases[database]?.tables;
    if (names === undefined) return -1;
    if (this.#isEvicting) {
      const bytes = encoder.encode(decodeName(name));
      const evicted = names.delete(bytes, 0, bytes.length);
      if (evicted >= 0 && this.isSupertable(evicted)) this.#series.delete(this.schema(evicted));
      return -1;
    }
    const table = find(names, name);
    if (table >= 0 && this.#schemas[this.#schemaOf[table]!] !== undefined) return table;
    return this.#peek(database, name);
  }

  /**
   * Loads a table into the cache synchronously if the mnode is in this process, so that the INSERT
   * need not be parsed again after a lookup. Returns the table's ordinal, or -1.
   */
  #peek(database: number, name: InsertName): number {
    const meta = this.#mnode.peekTable?.(this.databaseName(database), decodeName(name));
    return meta === undefined ? -1 : this.addTable(meta);
  }

  /** A cached table as the mnode has described it. */
  tableMeta(db: string, name: string): TableMeta | undefined {
    const names = this.#databases[this.databaseOrdinal(db)]?.tables;
    const table = names === undefined ? -1 : find(names, storedName(name));
    const schema = table < 0 ? undefined : this.#schemas[this.#schemaOf[table]!];
    if (schema === undefined) return undefined;
    const example = this.#examples.get(schema)!;
    const uid = this.uid(table);
    const vgId = this.vgId(table) as VgId;
    if (example.kind === 'normal') return { ...example, name, vgId };
    if (this.isSupertable(table))
      return { ...example, uid, name, vgId, kind: 'stable', stableName: undefined };
    return {
      ...example,
      uid,
      name,
      vgId,
      kind: 'child',
      stableName: example.stableName ?? example.name,
    };
  }

  /** False if the cached description of the database has other splits than this one. */
  hasSplitsOf(database: DbMeta): boolean {
    const cached = this.#databases[this.databaseOrdinal(database.name)];
    return cached === undefined || splitsOf(cached.meta) === splitsOf(database);
  }

  /** Whether the cache has room to prefetch tables that no statement has asked for yet. */
  get hasSpareRoom(): boolean {
    return this.#tables < this.#maxTables / 2;
  }

  /** The child table of a supertable that had these tags when it was cached, or -1. */
  findSeries(supertable: TableSchema, tags: readonly TagValue[]): number {
    const key = seriesKeyOf(tags);
    return this.#series.get(supertable)?.find(key, 0, key.length) ?? -1;
  }

  /** Caches the table of a series, unless its supertable has been invalidated. */
  addSeries(
    supertable: TableSchema,
    tags: readonly TagValue[],
    { uid, vgId }: { readonly uid: number; readonly vgId: number },
  ): void {
    if (this.#schemas[supertable.ordinal] !== supertable) return;
    let series = this.#series.get(supertable);
    if (series === undefined) this.#series.set(supertable, (series = new NameMap()));
    const key = seriesKeyOf(tags);
    let table = series.find(key, 0, key.length);
    if (table < 0) {
      table = this.#nextOrdinal();
      series.set(key, 0, key.length, table);
      this.#seriesKeyBytes += key.length;
    }
    this.#uids[table] = uid;
    this.#vgIds[table] = vgId;
    this.#supertableFlags[table] = 0;
    this.#schemaOf[table] = supertable.ordinal;
  }

  databaseName(database: number): string {
    return this.#databases[database]!.meta.name;
  }

  databaseOptions(database: number): DbOptions {
    return this.#databases[database]!.meta.options;
  }

  isSupertable(table: number): boolean {
    return this.#supertableFlags[table] === 1;
  }

  /** Also marks the table as used, since every write and select asks for its uid. */
  uid(table: number): number {
    this.#usedFlags[table] = 1;
    return this.#uids[table]!;
  }

  vgId(table: number): number {
    return this.#vgIds[table]!;
  }

  schema(table: number): TableSchema {
    return this.#schemas[this.#schemaOf[table]!]!;
  }

  /** Runs `parse`, evicting every table that it looks up, and the series of every supertable. */
  withEviction<T>(parse: () => T): T {
    this.#isEvicting = true;
    this.#generation++;
    try {
      return parse();
    } finally {
      this.#isEvicting = false;
    }
  }

  addDatabase(meta: DbMeta): void {
    const bytes = encoder.encode(meta.name);
    if (this.#databaseNames.find(bytes, 0, bytes.length) >= 0) return;
    this.#databaseNames.set(bytes, 0, bytes.length, this.#databases.length);
    this.#databaseOrdinals.set(meta.name, this.#databases.length);
    this.#databases.push({ meta, tables: new NameMap() });
  }

  /** Caches a table and returns its ordinal, or -1 if its database is not cached. */
  addTable(meta: TableMeta): number {
    const ordinal = this.databaseOrdinal(meta.db);
    const database = this.#databases[ordinal];
    if (database === undefined) return -1;
    const bytes = encoder.encode(meta.name);
    let table = database.tables.find(bytes, 0, bytes.length);
    if (table < 0) {
      table = this.#nextOrdinal();
      database.tables.set(bytes, 0, bytes.length, table);
    }
    this.#uids[table] = meta.uid;
    this.#vgIds[table] = meta.vgId;
    this.#supertableFlags[table] = meta.kind === 'stable' ? 1 : 0;
    this.#schemaOf[table] = this.#schemaOrdinal(meta, ordinal, database.meta);
    return table;
  }

  /** Runs `load`, and lets `makeRoom` do nothing meanwhile. */
  async withoutEviction(load: () => Promise<void>): Promise<void> {
    this.#protectedLoads++;
    try {
      await load();
    } finally {
      this.#protectedLoads--;
    }
  }

  /**
   * Evicts the newest entries of a full cache. LRU would not work: devices write to all their
   * tables in turn, so the least recently used table is the one that is needed next. If most
   * entries are invalidated or unused, the cache is cleared instead. Both invalidate ordinals, so
   * call this only between statements.
   */
  makeRoom(): void {
    const tables = this.#tables + this.#seriesKeyBytes / TABLE_BYTES;
    const hasAllSchemas = this.#schemas.length >= MAX_SCHEMAS;
    const isMostlyUnused = this.#isMostlyUnused();
    if (tables < this.#maxTables && !hasAllSchemas && !isMostlyUnused) return;
    if (this.#protectedLoads > 0) return;
    this.#generation++;
    this.#evictions++;
    const isReviewDue = this.#evictions % EVICTIONS_PER_REVIEW === 0;
    if (isMostlyUnused || (isReviewDue && !this.#reviewUse())) return this.#clear();
    // One large statement can take the cache far beyond its limit.
    const fittingShare = Math.min(1, this.#maxTables / tables);
    this.#keepTables(Math.floor(this.#tables * fittingShare * KEPT_SHARE));
    if (hasAllSchemas) this.#keepSchemas(MAX_SCHEMAS * KEPT_SHARE);
  }

  /**
   * Returns whether most tables were used since the last call. If not, the workload has moved on to
   * other tables, which evicting only the newest would never let in.
   */
  #reviewUse(): boolean {
    let used = 0;
    for (let table = 0; table < this.#tables; table++) used += this.#usedFlags[table]!;
    this.#usedFlags.fill(0);
    return used > this.#tables / 2;
  }

  /** Evicts the tables from ordinal `end` on. In each map, ordinals ascend in the order of insertion. */
  #keepTables(end: number): void {
    this.#tables = end;
    this.#seriesKeyBytes = 0;
    let live = 0;
    for (const database of this.#databases) {
      database?.tables.truncate(end);
      live += database?.tables.size ?? 0;
    }
    for (const schema of this.#schemas) {
      const series = schema && this.#series.get(schema);
      if (series === undefined) continue;
      series.truncate(end);
      live += series.size;
      this.#seriesKeyBytes += series.nameBytes;
    }
    this.#unusedTables = end - live;
  }

  /** Evicts the schemas from slot `end` on. Other schemas get those slots, so no table may refer to them. */
  #keepSchemas(end: number): void {
    for (const schema of this.#schemas.slice(end)) this.#invalidateSchema(schema?.schemaUid);
    this.#schemas.length = end;
    for (let table = 0; table < this.#tables; table++)
      if (this.#schemaOf[table]! >= end) this.#schemaOf[table] = NO_SCHEMA;
  }

  #clear(): void {
    this.#databases = [];
    this.#databaseNames = new NameMap();
    this.#databaseOrdinals.clear();
    this.#tables = 0;
    this.#unusedTables = 0;
    this.#seriesKeyBytes = 0;
    this.#schemas = [];
    this.#schemaByUid = new Map();
    this.#limitedSchemas = new Map();
    this.#uidBySupertable = new Map();
  }

  #isMostlyUnused(): boolean {
    const unusedSchemas = this.#schemas.length - this.#schemaByUid.size;
    const unused = this.#unusedTables + unusedSchemas * TABLES_PER_SCHEMA;
    return unused >= MIN_UNUSED_TABLES && unused > this.#tables / 2;
  }

  #schemaOrdinal(meta: TableMeta, database: number, dbMeta: DbMeta): number {
    const { options, rollups = [] } = dbMeta;
    const uid = meta.schemaUid;
    const supertable = meta.kind === 'stable' ? meta.name : meta.stableName;
    if (supertable !== undefined) {
      const supertables = this.#uidBySupertable.get(meta.db);
      const former = supertables?.get(supertable);
      // A new supertable has taken the name. Invalidate the former one now: the notification of its
      // drop may arrive later, and would find only the new one under that name.
      if (former !== undefined && former !== uid) {
        this.#invalidateSchema(former);
        this.#generation++;
      }
      if (supertables === undefined)
        this.#uidBySupertable.set(meta.db, new Map([[supertable, uid]]));
      else supertables.set(supertable, uid);
    }
    const known = this.#schemaByUid.get(uid);
    if (known !== undefined) {
      if (this.#schemas[known]?.schema.version === meta.schema.version) return known;
      this.#schemas[known] = undefined;
      this.#generation++;
    }
    const ordinal = this.#schemas.length;
    const { schema } = meta;
    const { precision } = options;
    const update = updateOf(options);
    this.#schemas.push({ ordinal, schemaUid: uid, schema, precision, update, database });
    this.#examples.set(this.#schemas[ordinal]!, meta);
    this.#schemaByUid.set(uid, ordinal);
    if (meta.keepDays !== undefined || rollups.some(({ sourceUid }) => sourceUid === uid))
      this.#limitedSchemas.set(uid, { database: dbMeta, table: meta });
    else this.#limitedSchemas.delete(uid);
    return ordinal;
  }

  #invalidate(change: CatalogChange): void {
    this.#generation++;
    if (change.table === undefined) this.missingDatabase = undefined;
    if (change.db === '') {
      for (const known of this.#databases) {
        if (known !== undefined) this.#invalidate({ db: known.meta.name, table: undefined });
      }
      return;
    }
    const ordinal = this.databaseOrdinal(change.db);
    const database = this.#databases[ordinal];
    if (database === undefined) return;
    if (change.table === undefined) {
      const bytes = encoder.encode(change.db);
      this.#databaseNames.delete(bytes, 0, bytes.length);
      this.#databaseOrdinals.delete(change.db);
      this.#databases[ordinal] = undefined;
      this.#unusedTables += database.tables.size;
      this.#invalidateSchemas(change.db, ordinal);
      return;
    }
    const bytes = changedName(change.table);
    if (database.tables.delete(bytes, 0, bytes.length) >= 0) this.#unusedTables++;
    const supertables = this.#uidBySupertable.get(change.db);
    this.#invalidateSchema(supertables?.get(change.table));
    supertables?.delete(change.table);
  }

  /**
   * Invalidates all schemas of an evicted database, including those of its normal tables, because
   * each holds the database's old ordinal.
   */
  #invalidateSchemas(db: string, database: number): void {
    for (const schema of this.#schemas)
      if (schema?.database === database) this.#invalidateSchema(schema.schemaUid);
    this.#uidBySupertable.delete(db);
  }

  #invalidateSchema(uid: number | undefined): void {
    const ordinal = uid === undefined ? undefined : this.#schemaByUid.get(uid);
    if (ordinal === undefined) return;
    this.#schemas[ordinal] = undefined;
    this.#schemaByUid.delete(uid!);
    this.#limitedSchemas.delete(uid!);
  }

  #nextOrdinal(): number {
    if (this.#tables === this.#uids.length) this.#grow(this.#tables * 2);
    return this.#tables++;
  }

  #grow(size: number): void {
    this.#uids = outgrow(this.#uids, new Float64Array(size));
    this.#vgIds = outgrow(this.#vgIds, new Int32Array(size));
    this.#schemaOf = outgrow(this.#schemaOf, new Uint32Array(size));
    this.#supertableFlags = outgrow(this.#supertableFlags, new Uint8Array(size));
    this.#usedFlags = outgrow(this.#usedFlags, new Uint8Array(size));
  }
}

/** A number that grows with each split. */
function splitsOf({ vgroups, hidden = [] }: DbMeta): number {
  return [...vgroups, ...hidden].reduce((sum, { lastSplit = 0 }) => sum + lastSplit, 0);
}

/** A name exactly as it is stored, for a lookup. */
export function storedName(name: string): InsertName {
  const bytes = Buffer.from(name);
  return { bytes, from: 0, to: bytes.length, isFolded: false };
}

let lastChanged: { readonly name: string; readonly bytes: Uint8Array } | undefined;

/**
 * Encodes a name, and caches the last result: each user with grants on tables has a cache, and all
 * of them get the same change in turn.
 */
function changedName(name: string): Uint8Array {
  if (lastChanged?.name !== name) lastChanged = { name, bytes: Buffer.from(name) };
  return lastChanged.bytes;
}

/** The result is valid until the next call. */
function seriesKeyOf(tags: readonly TagValue[]): Uint8Array {
  keyWriter.reset();
  // Adding zero turns -0 into 0, so that one table has one key.
  const values = tags.map((value) => (typeof value === 'number' ? value + 0 : value));
  tagValues.write(keyWriter, values, 0);
  return keyWriter.view();
}

/** Looks up a parsed name in a map of stored names. Returns -1 if it is absent. */
function find(names: NameMap, { bytes, from, to, isFolded }: InsertName): number {
  return isFolded ? names.findFolded(bytes, from, to) : names.find(bytes, from, to);
}
