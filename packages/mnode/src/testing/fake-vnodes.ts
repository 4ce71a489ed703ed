/**
 * A VnodeService for tests that applies changes to plain maps and can be made to fail. Like real
 * vnodes, it refuses gaps in the change sequence.
 */
import { crc32 } from 'node:zlib';
import {
  ErrorCode,
  SqlType,
  TaosError,
  encodeBatch,
  type Schema,
  type TagValue,
  type VgId,
} from '@tdnode/common';
import {
  NO_TAG_HASH,
  decodeChanges,
  imageCalls,
  implement,
  type Change,
  type Condition,
  type DnodeCommands,
  type FlushProgress,
  type ImageService,
  type QueryRequest,
  type RequestOf,
  type ResponseStream,
  type TableMatch,
  type VnodeCatalog,
  type VnodeConfig,
  type VnodeService,
  type VnodeStats,
  type WriteKind,
  type WriteResult,
  type vnodeCalls,
} from '@tdnode/contracts';
import { ColumnBuilder, filterOfTable } from '@tdnode/query';
import type { JobService } from '../job-service.ts';

/** The mnode only compares a table's hash with `NO_TAG_HASH`. */
const SOME_TAG_HASH = 1;

interface FakeTable {
  readonly tid: number;
  readonly name: string;
  readonly schemaUid: number;
  /** By tag id. */
  readonly tags: Map<number, TagValue>;
}

/** The state of one fake vnode. */
export interface FakeVnode {
  config: VnodeConfig;
  version: number;
  lastTid: number;
  lastChange: number;
  readonly schemas: Map<number, Schema>;
  readonly tables: Map<number, FakeTable>;
}

export class FakeVnodes implements VnodeService {
  /** The commands of a dnode that has all these vnodes. */
  readonly commands: DnodeCommands = {
    createVnode: async ({ config }) => {
      if (this.vnodes.has(config.vgId)) this.#mayServe();
      else await this.create(config);
    },
    alterVnode: (config) => this.alter(config),
    dropVnode: async ({ vgId }) => {
      this.#mayFail();
      this.vnodes.delete(vgId);
    },
    changeMembers: async () => {},
    vnodeReport: async () => undefined,
    retireVnode: async () => 0,
  };
  readonly feed = readsNothing;
  readonly digest = readsNothing;
  readonly vnodes = new Map<number, FakeVnode>();
  /** Every change that was applied, in order. */
  readonly log: { readonly vgId: number; readonly change: Change }[] = [];
  /** While set, mutating calls fail with this error. */
  failure: Error | undefined;
  /** While set, vnodes are out of service and can only be dropped. */
  damaged = false;

  async write(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    const changes = kind === 'change' ? decodeChanges(payload.slice()) : [];
    await Promise.resolve();
    this.#mayServe();
    const vnode = this.#vnode(vgId);
    const [first] = changes;
    if (first?.kind === 'sequence' && first.after !== vnode.lastChange)
      throw new TaosError(ErrorCode.TDB_INVALID_ACTION);
    for (const change of changes) {
      this.log.push({ vgId, change });
      apply(vnode, change);
    }
    return { version: ++vnode.version };
  }

  /** Applies the changes at once. */
  async holdChanges({ vgId, payload }: RequestOf<typeof vnodeCalls.holdChanges>): Promise<void> {
    await this.write(vgId, 'change', payload);
  }

  async confirmChanges({ vgId }: { vgId: VgId }): Promise<number> {
    this.#mayServe();
    return this.#vnode(vgId).lastChange;
  }

  async tids({ vgId, uids }: RequestOf<typeof vnodeCalls.tids>): Promise<Uint32Array> {
    this.#mayServe();
    const { tables } = this.#vnode(vgId);
    return Uint32Array.from(uids, (uid) => tables.get(uid)?.tid ?? 0);
  }

  async findSeries(): Promise<Float64Array> {
    throw new Error('fake vnodes have no index of tags');
  }

  async matchTables({ vgId, condition, tables }: TableMatch): Promise<Uint32Array> {
    this.#mayServe();
    return Uint32Array.from(tables, ({ uid, newTags }) => {
      const table = this.#vnode(vgId).tables.get(uid);
      if (table === undefined) return NO_TAG_HASH;
      const tags = new Map(table.tags);
      for (const { colId, value } of newTags) tags.set(colId, value);
      return meets(condition, { ...table, tags }) ? SOME_TAG_HASH : NO_TAG_HASH;
    });
  }

  /** Answers only the query for the names of the child tables that meet a condition. */
  query(request: QueryRequest): ResponseStream {
    return Object.assign(this.#childNames(request), { cancel: () => {} });
  }

  async *#childNames({ vgId, fragment }: QueryRequest): AsyncGenerator<Uint8Array> {
    if (fragment.kind !== 'tags' || fragment.tables.kind !== 'children') readsNothing();
    this.#mayServe();
    const { tables } = this.#vnode(vgId);
    const names = new ColumnBuilder(tables.size, SqlType.BINARY);
    for (const table of tables.values())
      if (table.schemaUid === fragment.tables.stableUid && meets(fragment.filter!, table))
        names.appendValue(Buffer.from(table.name), 1);
    yield encodeBatch({ rows: names.rows, columns: [names.finish()] });
  }

  async hasLeftCondition(): Promise<boolean> {
    throw new Error('fake vnodes test no conditions');
  }

  async tags({
    vgId,
    uid,
  }: RequestOf<typeof vnodeCalls.tags>): Promise<readonly TagValue[] | undefined> {
    const vnode = this.#vnode(vgId);
    const table = vnode.tables.get(uid);
    if (table === undefined) return undefined;
    return vnode.schemas.get(table.schemaUid)!.tags.map((tag) => table.tags.get(tag.colId) ?? null);
  }

  async stats({ vgId }: { readonly vgId: VgId }): Promise<VnodeStats> {
    this.#mayServe();
    const { config, tables, version, lastChange } = this.#vnode(vgId);
    return {
      db: config.db,
      tables: tables.size,
      rows: 0,
      version,
      memoryBytes: 0,
      fileBytes: 0,
      lastChange,
      logRecords: version,
      commits: 0,
      replication: {
        role: 'master',
        replicaId: 1,
        term: 1,
        lastVersion: version,
        commit: version,
        master: 1,
        members: { version: 0, voters: [1], learners: [] },
      },
    };
  }

  async create(config: VnodeConfig): Promise<void> {
    this.#mayFail();
    if (this.vnodes.has(config.vgId)) throw new Error('vnode created twice');
    this.vnodes.set(config.vgId, {
      config,
      version: 0,
      lastTid: 0,
      lastChange: 0,
      schemas: new Map(),
      tables: new Map(),
    });
  }

  async alter(config: VnodeConfig): Promise<void> {
    this.#mayServe();
    this.#vnode(config.vgId).config = config;
  }

  async tableLoads({ uids }: { uids: Float64Array }): ReturnType<VnodeService['tableLoads']> {
    return { bytes: uids.map(() => 0), writes: uids.map(() => 0) };
  }

  async tagValues({ vgId }: { vgId: VgId }): ReturnType<VnodeService['tagValues']> {
    return { lastChange: this.#vnode(vgId).lastChange, hashes: undefined };
  }

  async unlistedTags(): Promise<[]> {
    return [];
  }

  async lastChange({ vgId }: { vgId: VgId }): Promise<number> {
    return this.#vnode(vgId).lastChange;
  }

  async diskUsage(): Promise<[]> {
    return [];
  }

  async flush(): Promise<FlushProgress> {
    return { kind: 'done' };
  }

  async removeExpired(): Promise<void> {}

  async oldestRows(): Promise<undefined> {}

  async cutSchemas(): Promise<never[]> {
    return [];
  }

  async space(): Promise<never> {
    throw new TaosError(ErrorCode.APP_NOT_READY);
  }

  async expiredTables(): Promise<Float64Array> {
    return new Float64Array(0);
  }

  async undoSources(): Promise<{ version: number; dnodeIds: number[] }> {
    return { version: 0, dnodeIds: [] };
  }

  async replicaUndoRows(): Promise<{ kind: 'none' }> {
    return { kind: 'none' };
  }

  async rowRanges(): Promise<never[]> {
    return [];
  }

  async removedBefore(request: { readonly schemaUids: readonly number[] }): Promise<number[]> {
    return request.schemaUids.map(() => -Infinity);
  }

  async catalog({ vgId }: { readonly vgId: VgId }): Promise<VnodeCatalog> {
    this.#mayServe();
    const { lastChange, tables, schemas } = this.#vnode(vgId);
    return {
      lastChange,
      tableUids: Float64Array.from(tables.keys()),
      nameHashes: Uint32Array.from(tables.values(), ({ name }) => crc32(name)),
      schemaUids: Float64Array.from(schemas.keys()),
      schemaVersions: Uint32Array.from(schemas.values(), ({ version }) => version),
    };
  }

  #mayServe(): void {
    if (this.damaged) throw new TaosError(ErrorCode.TDB_FILE_CORRUPTED);
    this.#mayFail();
  }

  #mayFail(): void {
    if (this.failure !== undefined) throw this.failure;
  }

  #vnode(vgId: number): FakeVnode {
    const vnode = this.vnodes.get(vgId);
    if (vnode === undefined) throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
    return vnode;
  }
}

function meets(condition: Condition, { tid, name, tags }: FakeTable): boolean {
  const tag = (colId: number): TagValue => tags.get(colId) ?? null;
  return filterOfTable(condition, { uid: 0, tid, name, tag }) === true;
}

function readsNothing(): never {
  throw new Error('the mnode reads no rows');
}

/** For tests that run no jobs; package sim tests the mnode together with them. */
export function noJobs(): JobService {
  const refuse = (): never => {
    throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, { detail: 'jobs' });
  };
  return {
    catalogFrom: Infinity,
    start: refuse,
    alterVgroups: refuse,
    show: refuse,
    kill: refuse,
    showBackups: refuse,
    backupAges: () => [],
    backupTarget: () => 'unset',
    archiveNow: async () => {},
    requireIdle: () => {},
    databaseRenamed: async () => {},
    worksOn: () => false,
    needs: () => false,
    abandonSplits: async () => {},
    tick: () => {},
  };
}

/** For tests that copy no vnodes. */
export function noImages(): ImageService {
  return implement(imageCalls, (call) => async () => {
    throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, { detail: call.name });
  });
}

function apply(vnode: FakeVnode, change: Change): void {
  switch (change.kind) {
    case 'sequence':
      vnode.lastChange = change.last;
      return;
    case 'putSchema':
      vnode.schemas.set(change.uid, change.schema);
      return;
    case 'createTables':
      createTables(vnode, change);
      return;
    case 'dropTables':
      for (const uid of change.uids) vnode.tables.delete(uid);
      return;
    case 'dropStable':
      for (const [uid, table] of vnode.tables)
        if (table.schemaUid === change.uid) vnode.tables.delete(uid);
      vnode.schemas.delete(change.uid);
      return;
    case 'setTag':
      vnode.tables.get(change.uid)!.tags.set(change.colId, change.value);
      return;
    case 'rename': {
      const table = vnode.tables.get(change.uid);
      if (table !== undefined) vnode.tables.set(change.uid, { ...table, name: change.name });
      return;
    }
    case 'hide':
    case 'reveal':
    case 'release':
    case 'purgeMoved':
    case 'placement':
    case 'trimUndoLog':
    case 'guardTags':
    case 'announced':
    case 'keepColumns':
      return; // these decide which tables and rows can be read; tests read them from `log`
    case 'deleteRows':
    case 'copy':
    case 'seal':
    case 'once':
    case 'corrected':
    case 'keepDeleted':
    case 'setExpiry':
    case 'inheritRemoval':
    case 'trackRemovals':
      throw new Error(`the mnode sends no ${change.kind}`);
  }
}

function createTables(
  vnode: FakeVnode,
  { schemaUid, layout, tables }: Extract<Change, { readonly kind: 'createTables' }>,
): void {
  const schema = vnode.schemas.get(schemaUid);
  if (schema === undefined) throw new Error(`tables of an unknown schema ${schemaUid}`);
  for (const { uid, name, tags } of tables) {
    if (vnode.tables.has(uid)) continue;
    const values = new Map(layout?.tagIds.map((id, i) => [id, tags[i] ?? null]));
    vnode.tables.set(uid, { tid: ++vnode.lastTid, name, schemaUid, tags: values });
  }
}
