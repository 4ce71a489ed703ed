/**
 * A simulation of the catalog: a real mnode and real vnodes with one or three replicas, in virtual
 * time. Clients concurrently create, alter, drop, undrop, split, back up, insert and delete, while
 * messages are lost, delayed and duplicated, and hosts are killed or lose power. Every tag value
 * encodes the table and tag that it belongs to. CATALOG_SEEDS=<first>-<last> selects the seeds.
 */
import {
  ColumnForm,
  SqlType,
  TaosError,
  decodeBatch,
  encodeSubmit,
  seededRandom,
  silentLogger,
  vectorValue,
  type Random,
  type VgId,
} from '@tdnode/common';
import {
  encodeChanges,
  imageCalls,
  implement,
  taggedSupertable,
  versionWithLevel,
  type ImageService,
  type SeedEnd,
  type TableMeta,
  type VnodeConfig,
  type VnodeService,
} from '@tdnode/contracts';
import { openJobs } from '@tdnode/jobs';
import { defaultMnodeConfig, defaultParameters, openMnode, type Mnode } from '@tdnode/mnode';
import { MemoryFileSystem } from '@tdnode/testkit';
import type { EngineClient } from '@tdnode/vnode';
import { expect, test } from 'vitest';
import { TestCluster } from '../../vnode/test/test-cluster.ts';
import { MemoryStore } from '../test/memory-store.ts';

type Host = ReturnType<TestCluster['node']>['client'];

const STEPS = 120;
const STEP_MS = 50;
const session = { user: 'root', db: 'd', timezone: 'UTC', dialect: 2 };
const placement = {
  maxVgroupsPerDb: 2,
  minTablesPerVnode: 6,
  tableIncStepPerVnode: 6,
  maxTablesPerVnode: 1000,
};
const SEED_OPERATIONS = new Set([
  'beginSeed',
  'writeSeed',
  'replaySeed',
  'extendSeed',
  'finishSeed',
  'discardSeed',
  'attach',
  'purge',
]);
const valueOf = (table: number, tag: string) => table * 1000 + Number(tag.slice(1));

/** A submit payload of one row. */
function rowOf({ uid, schemaUid, schema }: TableMeta, ts: number, value: number) {
  const cell = (number: number) => [new Uint8Array(Float64Array.of(number).buffer)];
  const columns = [
    { colId: 1, type: SqlType.TIMESTAMP, form: ColumnForm.WIDE_AS_DOUBLE, data: cell(ts) },
    { colId: 2, type: SqlType.DOUBLE, form: ColumnForm.NATIVE, data: cell(value) },
  ];
  const source = {
    schemaUid,
    schemaVersion: schema.version,
    rows: 1,
    segments: 1,
    uids: [uid],
    rowCounts: [1],
    columns,
  };
  return encodeSubmit(source);
}

class World {
  readonly cluster = new TestCluster();
  readonly random: Random;
  readonly hosts: number[];
  fs = new MemoryFileSystem();
  mnode!: Mnode;
  hasFaults = true;
  /**
   * The tables whose creation was acknowledged and that no client has tried to drop, with their
   * tags.
   */
  readonly created = new Map<number, string[]>();
  readonly dropped = new Set<number>();
  readonly #tried = new Set<number>();
  /**
   * Whether the options guarantee that acknowledged rows and deletes survive every fault of a run.
   */
  readonly isDurable: boolean;
  /**
   * Rows by their unique value: their table, and whether they must exist, must not, or (undefined)
   * may.
   */
  readonly rows = new Map<number, { table: number; isStored: boolean | undefined }>();
  /** Dropped tables that may be undropped, with their tags. */
  readonly #undoable = new Map<number, string[]>();
  readonly #target = new MemoryStore();
  /** The host whose snapshot is read, by vgroup. */
  readonly #pins = new Map<number, number>();
  /** The rows that were certainly stored when the last complete backup began, and those certainly deleted. */
  backedUp: Map<number, boolean> | undefined;
  readonly #firstTime = this.cluster.clock.now();
  /** Messages that will be delivered late or again. */
  #late: (() => Promise<unknown>)[] = [];
  #serial = 1;
  #mnodeRuns = 0;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    this.fs.makeFolder('/data');
    this.fs.syncAll();
    this.hosts = seed % 2 === 0 ? [1] : [1, 2, 3];
    this.isDurable = seed % 4 >= 2;
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.random.next() * items.length)]!;
  }

  async step() {
    await new Promise((resolve) => setImmediate(resolve));
    await this.cluster.advance(STEP_MS);
    void this.mnode?.tick();
    if (this.random.next() < 0.2) void this.#late.shift()?.().catch(ignoreRefusal);
  }

  async until<T>(asked: Promise<T>): Promise<T> {
    const state = { isDone: false };
    void Promise.allSettled([asked]).then(() => (state.isDone = true));
    for (let steps = 0; !state.isDone; steps++) {
      if (steps > 5000) throw new Error('no answer');
      await this.step();
    }
    return asked;
  }

  /** Tries the hosts one after the other. If one dies during the call, the connection breaks. */
  async ask<T>(call: (service: Host) => Promise<T>, hosts = this.hosts): Promise<T> {
    let failure: unknown = new TaosError(11);
    for (const id of hosts) {
      const { client, incarnation: life } = this.cluster.node(id);
      if (life.isKilled) continue;
      const broken = new Promise<never>((_, reject) => this.#onDeath.push([id, reject]));
      try {
        return await Promise.race([call(client), broken]);
      } catch (error) {
        failure = error;
        if (!(error instanceof TaosError) || error.code !== 4) break;
      }
    }
    throw failure;
  }

  #onDeath: [number, (error: Error) => void][] = [];

  async restartHosts(ids: readonly number[]) {
    for (const id of ids) {
      this.cluster.cutPower(id, this.random);
      for (const [host, reject] of this.#onDeath) if (host === id) reject(new TaosError(11));
      this.#onDeath = this.#onDeath.filter(([host]) => host !== id);
    }
    for (const id of ids) await this.cluster.start(id);
  }

  /**
   * A graceful stop writes a checkpoint. Afterwards, only the old mnode's messages in flight reach
   * the vnodes.
   */
  async restartMnode(isClean: boolean) {
    if (isClean) await this.until(this.mnode.close());
    this.fs = this.fs.crash({ data: 'drop', names: 'drop' });
    const run = ++this.#mnodeRuns;
    const reach = async <T>(call: (service: EngineClient) => Promise<T>): Promise<T> => {
      if (run !== this.#mnodeRuns) throw new TaosError(11);
      const roll = this.hasFaults ? this.random.next() : 1;
      if (roll < 0.15) this.#late.push(() => this.ask(call));
      if (roll < 0.1) throw new TaosError(11);
      const answer = await this.ask(call);
      if (roll < 0.2) throw new TaosError(11);
      return answer;
    };
    const replicas = this.hosts.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
    const placed = (config: VnodeConfig): VnodeConfig => {
      const quorum = this.isDurable ? Math.min(2, replicas.length) : 1;
      return { ...config, options: { ...config.options, quorum }, replicas };
    };
    const everywhere = async (call: (service: EngineClient) => Promise<void>) => {
      if (run === this.#mnodeRuns) await Promise.all(this.hosts.map((id) => this.ask(call, [id])));
    };
    const vnodes: Partial<VnodeService> = {
      write: (vgId, kind, payload) => reach((service) => service.vnodes.write(vgId, kind, payload)),
      holdChanges: (request) => reach((service) => service.vnodes.holdChanges(request)),
      confirmChanges: (request) => reach((service) => service.vnodes.confirmChanges(request)),
      catalog: (request) => reach((service) => service.vnodes.catalog(request)),
    };
    const opening = openMnode({
      openJobs,
      fs: this.fs,
      dir: '/data/mnode',
      clock: this.cluster.clock,
      logger: silentLogger,
      vnodes: vnodes as VnodeService,
      commands: () => ({
        createVnode: ({ config }) => everywhere((service) => service.create(placed(config))),
        alterVnode: (config) => everywhere((service) => service.alter(placed(config))),
        dropVnode: ({ vgId }) => everywhere((service) => service.drop(vgId)),
        changeMembers: async () => {},
        vnodeReport: async () => undefined,
        retireVnode: async () => 0,
      }),
      images: () => this.#images(run, placed),
      config: {
        ...defaultMnodeConfig,
        placement,
        dropGraceMs: 3_600_000,
        splitGraceMs: 1000,
        backup: { ...defaultMnodeConfig.backup, openTarget: async () => this.#target },
      },
      dnode: { id: 1, endPoint: 'h1:6030', cores: 2 },
      variables: () => [],
    });
    this.mnode = await (run === 1 ? opening : this.until(opening)); // the first run hashes a password, in real time
    if (run === 1) await this.#report();
  }

  /** The first status report enables the current feature level. */
  async #report() {
    await this.mnode.onStatus({
      dnodeId: 1,
      endPoint: 'h1:6030',
      clusterId: this.mnode.clusterId,
      version: versionWithLevel(defaultMnodeConfig.version),
      cores: 2,
      role: 0,
      load: { cpu: 0, memory: 0, disk: 0, bandwidth: 0 },
      parameters: defaultParameters,
      vnodes: [],
    });
  }

  /** The mnode knows one dnode. Seeds are built on all hosts, and a snapshot is read from any one. */
  #images(run: number, placed: (config: VnodeConfig) => VnodeConfig): ImageService {
    return implement(imageCalls, (_, operation) => async (request) => {
      const { vgId } = request;
      const on = async (id: number, what: object = request) => {
        if (run !== this.#mnodeRuns || (this.hasFaults && this.random.next() < 0.005))
          throw new TaosError(11);
        return this.ask((host) => host.images[operation](structuredClone(what)), [id]);
      };
      if (SEED_OPERATIONS.has(operation)) {
        const { config } = request as Partial<SeedEnd>;
        const what = { ...request, ...(config && { config: placed(config) }) };
        return (await Promise.all(this.hosts.map((id) => on(id, what))))[0]!;
      }
      if (operation === 'pin') this.#pins.set(vgId, this.pick(this.hosts));
      return on(this.#pins.get(vgId) ?? 1);
    });
  }

  /** Runs a job and returns whether it succeeded. */
  async job(text: string) {
    const { mnode, hasFaults } = this;
    const cell = async (sql: string, column: number) => {
      const result = await mnode.execute(sql, session);
      const value =
        result.kind === 'rows' ? vectorValue(result.batches[0]!.columns[column]!, 0) : '';
      return String(value instanceof Uint8Array ? Buffer.from(value) : value);
    };
    const id = await cell(text, 0);
    while (mnode === this.mnode) {
      const state = await cell(`show jobs ${id}`, 4);
      if (state === 'done' || state === 'failed') {
        if (state === 'failed' && !hasFaults) throw new Error(await cell(`show jobs ${id}`, 8));
        return state === 'done';
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
    return false;
  }

  async split() {
    const { vgroups } = (await this.mnode.database('d'))!;
    if (vgroups.length > 0 && vgroups.length < 6)
      await this.job(`split vgroup ${this.pick(vgroups).vgId}`);
  }

  async backUp() {
    const certain = [...this.rows].filter(
      ([, { table, isStored }]) => isStored !== undefined && this.created.has(table),
    );
    const before = new Map(certain.map(([value, { isStored }]) => [value, isStored!]));
    if (await this.job('backup database d')) this.backedUp = before;
  }

  async undrop() {
    const run = this.#mnodeRuns;
    const [table, names] = this.pick([...this.#undoable]) ?? [];
    if (table === undefined) return;
    this.#undoable.delete(table);
    this.dropped.delete(table);
    await this.mnode.execute(`undrop table t${table}`, session);
    if (run === this.#mnodeRuns) this.created.set(table, names!);
  }

  /** Runs one client statement. Responses from an mnode that has since been killed are ignored. */
  async operate() {
    const { mnode } = this;
    const run = this.#mnodeRuns;
    const sql = (text: string) => mnode.execute(text, session);
    const [supertable] = await mnode.tables('d', ['s']);
    const names = supertable!.schema.tags.map(({ name }) => name);
    const table = this.pick([...this.created.keys()]) ?? 0;
    const serial = ++this.#serial;
    const roll = this.random.next();
    if (roll < 0.45) {
      // The values are read before the tags change, and arrive after it.
      if (roll < 0.2) await new Promise<void>((resolve) => this.#late.push(async () => resolve()));
      const tagged = taggedSupertable('s', supertable!.uid, supertable!.schema);
      const tags = names.map((name) => valueOf(serial, name));
      const rowsFollow = serial % 2 === 0;
      await mnode.ensureChildTables(
        'd',
        tagged,
        [{ name: `t${serial}`, tags }],
        session,
        rowsFollow,
      );
      if (run === this.#mnodeRuns && !this.#tried.has(serial)) this.created.set(serial, names);
    } else if (roll < 0.6) await sql(`alter table s add tag g${serial} int`);
    else if (roll < 0.75) await sql(`alter table s drop tag ${this.pick(names)}`);
    else if (roll < 0.82) await sql(`alter table s add column c${serial} int`);
    else if (roll < 0.87) await sql(`alter stable s keep ${serial}`);
    else if (roll < 0.9) await sql(`create table n${serial} (ts timestamp, v int)`);
    else {
      const given = this.created.get(table);
      this.#tried.add(table);
      this.created.delete(table);
      await sql(`drop table t${table}`);
      if (run !== this.#mnodeRuns || given === undefined) return;
      this.dropped.add(table);
      this.#undoable.set(table, given);
    }
  }

  async createTable() {
    const serial = ++this.#serial;
    const [supertable] = await this.mnode.tables('d', ['s']);
    const names = supertable!.schema.tags.map(({ name }) => name);
    const tags = names.map((name) => valueOf(serial, name));
    await this.mnode.execute(`create table t${serial} using s tags (${tags.join(', ')})`, session);
    this.created.set(serial, names);
  }

  /** One client's insert, delete or flush. Each row has its own time, so a delete can name it. */
  async write() {
    const serial = ++this.#serial;
    const roll = this.random.next();
    const doomed =
      roll < 0.25 ? this.pick([...this.rows].filter(([, row]) => row.isStored)) : undefined;
    const table = doomed?.[1].table ?? this.pick([...this.created.keys()]) ?? 0;
    const [meta] = await this.mnode.tables('d', [`t${table}`]);
    if (meta === undefined) return;
    const { uid, vgId } = meta;
    if (doomed !== undefined) {
      const [value, row] = doomed;
      const time = this.#firstTime - value;
      const payload = encodeChanges([
        { kind: 'deleteRows', uid, isStable: false, from: time, to: time },
      ]);
      row.isStored = undefined;
      await this.ask((service) => service.vnodes.write(vgId, 'change', payload));
      row.isStored = false;
    } else if (roll < 0.9) {
      const row = { table, isStored: undefined as boolean | undefined };
      this.rows.set(serial, row);
      await this.ask((service) =>
        service.vnodes.write(vgId, 'submit', rowOf(meta, this.#firstTime - serial, serial)),
      );
      row.isStored = true;
    } else await this.ask((service) => service.flush(vgId));
  }

  async #valuesOf(db: string) {
    const [supertable] = await this.mnode.tables(db, ['s']);
    const found: number[] = [];
    for (const { vgId, lastSplit } of (await this.mnode.database(db))!.vgroups) {
      const read = async (service: EngineClient, atLeast?: number) => {
        const values: number[] = [];
        for await (const raw of service.vnodes.query({
          vgId,
          fragment: { stableUid: supertable!.uid },
          lastSplit,
          atLeast,
        }))
          values.push(...(decodeBatch(raw).columns[0] as { data: Float64Array }).data);
        return values;
      };
      const values = await this.ask(read);
      for (const id of this.hosts)
        expect(await this.ask((service) => read(service, 0), [id]), `host ${id}`).toEqual(values);
      found.push(...values);
    }
    expect(new Set(found).size).toBe(found.length);
    return found;
  }

  /**
   * Checks that the last backup has every row that was stored before it and never deleted or
   * dropped, and none that was deleted before it.
   */
  async checkBackup() {
    const found = await this.#valuesOf('e');
    if (!this.isDurable) return;
    for (const [value, wasStored] of this.backedUp!) {
      const { table, isStored } = this.rows.get(value)!;
      if (isStored === wasStored && !this.#tried.has(table))
        expect(found.includes(value), `row ${value} in the backup`).toBe(wasStored);
    }
  }

  async checkRows() {
    const found = await this.#valuesOf('d');
    for (const value of found) expect(this.dropped).not.toContain(this.rows.get(value)!.table);
    if (!this.isDurable) return;
    for (const [value, { table, isStored }] of this.rows)
      if (isStored !== undefined && this.created.has(table))
        expect(found.includes(value), `row ${value} of t${table}`).toBe(isStored);
  }

  async check() {
    const { mnode } = this;
    const names = [...Array(this.#serial + 1).keys()].flatMap((i) => [`t${i}`, `n${i}`]);
    const metas = (await mnode.tables('d', names)).filter((meta) => meta !== undefined);
    const known = metas.map(({ name }) => name);
    for (const table of this.created.keys()) expect(known).toContain(`t${table}`);
    for (const table of this.dropped) expect(known).not.toContain(`t${table}`);
    for (const { vgId } of (await mnode.database('d'))!.vgroups) {
      const own = metas.filter((meta) => meta.vgId === vgId);
      const found = await this.ask((service) => service.vnodes.catalog({ vgId, withTables: true }));
      expect(new Set(found.tableUids)).toEqual(new Set(own.map(({ uid }) => uid)));
      for (const { name, uid, schema, schemaUid } of own) {
        expect(found.schemaVersions[found.schemaUids.indexOf(schemaUid)]).toBe(schema.version);
        const values = await this.ask((service) =>
          service.vnodes.tags({ vgId: vgId as VgId, uid }),
        );
        const table = Number(name.slice(1));
        const isGiven = (tag: string, i: number) =>
          this.created.get(table)?.includes(tag) ?? values![i] !== null;
        const meant = schema.tags.map((tag, i) =>
          isGiven(tag.name, i) ? valueOf(table, tag.name) : null,
        );
        expect(values, name).toEqual(meant);
      }
    }
  }
}

function ignoreRefusal(error: unknown) {
  if (!(error instanceof TaosError)) throw error;
}

const [first = 1, last = 12] = process.env['CATALOG_SEEDS']?.split('-').map(Number) ?? [];
const seeds = Array.from({ length: last - first + 1 }, (_, i) => first + i);

test.each(seeds)(
  'seed %i: the vnodes end with the tables, schemas and tags of the catalog, and the same rows',
  async (seed) => {
    const world = new World(seed);
    const { random, hosts } = world;
    for (const id of hosts) await world.cluster.start(id);
    await world.restartMnode(false);
    const options = world.isDurable ? 'wal 2 fsync 0' : 'fsync 180000';
    await world.until(world.mnode.execute(`create database d ${options}`, session));
    await world.until(
      world.mnode.execute('create table s (ts timestamp, v double) tags (g0 int, g1 int)', session),
    );
    for (let step = 0; step < STEPS; step++) {
      for (let client = 0; client < 2; client++)
        if (random.next() < 0.4) void world.operate().catch(ignoreRefusal);
      void world.write().catch(ignoreRefusal);
      if (random.next() < 0.1) void world.undrop().catch(ignoreRefusal);
      if (random.next() < 0.06) void world.split().catch(ignoreRefusal);
      if (random.next() < 0.04) void world.backUp().catch(ignoreRefusal);
      await world.step();
      const roll = random.next();
      if (roll < 0.02) await world.restartHosts(hosts);
      else if (roll < 0.05) await world.restartHosts([world.pick(hosts)]);
      else if (roll < 0.09) await world.restartMnode(roll < 0.07);
    }
    world.hasFaults = false;
    for (let step = 0; step < 100; step++) await world.step();
    // Without faults, every vgroup must accept new tables again.
    for (let i = 0; i < 13; i++) await world.until(world.createTable());
    if (world.backedUp === undefined) await world.until(world.backUp());
    await world.until(world.mnode.execute('purge dropped', session));
    await world.restartMnode(true);
    await world.restartHosts(hosts);
    for (let step = 0; step < 100; step++) await world.step();
    await world.until(world.check());
    await world.until(world.checkRows());
    await world.until(world.job('restore database d as e'));
    for (let step = 0; step < 100; step++) await world.step();
    await world.until(world.checkBackup());
  },
);
