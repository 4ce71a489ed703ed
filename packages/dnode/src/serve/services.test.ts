/** Tests over real sockets that each service's remote client behaves like the local service. */
import { MnodeClient } from '@tdnode/client';
import {
  SqlType,
  TaosError,
  encodeBatch,
  f64Vector,
  seededRandom,
  systemClock,
  type Batch,
  type DbOptions,
  type VgId,
} from '@tdnode/common';
import {
  BUILD_LEVEL,
  OLDEST_LEVEL,
  RedirectError,
  clientOf,
  commandCalls,
  feedCalls,
  imageCalls,
  ping,
  remoteVnodes,
  serve,
  serveVnodes,
  status,
  type CatalogChange,
  type MnodeService,
  type StatusResponse,
  type StatusReport,
  type TableMeta,
  type VnodeConfig,
  type VnodeStats,
} from '@tdnode/contracts';
import type { RpcClient, RpcServer } from '@tdnode/rpc';
import { newCertificate } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { listeningServer, newClient, type NodeSettings } from '../../../rpc/test/nodes.ts';
import { serveMnode } from './serve-mnode.ts';
import { ReadLease } from '../mnode/read-lease.ts';

const closing: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

async function listening(
  register: (server: RpcServer) => void,
  settings?: NodeSettings,
): Promise<string> {
  const { server, endPoint } = await listeningServer(register, settings);
  closing.push(() => server.close());
  return endPoint;
}

function client(settings?: NodeSettings): RpcClient {
  const made = newClient(settings).client;
  closing.push(() => made.close());
  return made;
}

const vg = 7 as VgId;
const options: DbOptions = {
  replica: 3,
  quorum: 2,
  days: 10,
  keep: [1, 2, 3650],
  cache: 16,
  blocks: 6,
  minRows: 100,
  maxRows: 4096,
  comp: 2,
  walLevel: 1,
  fsync: 3000,
  update: 0,
  cacheLast: 0,
  precision: 'us',
};
const config: VnodeConfig = {
  vgId: vg,
  db: 'd1',
  options,
  replicas: [{ dnodeId: 1, endPoint: 'h1:6030' }],
};
const table: TableMeta = {
  uid: 2 ** 52,
  db: 'd1',
  name: 't1',
  kind: 'child',
  vgId: vg,
  schemaUid: 5,
  stableName: 's',
  schema: {
    version: 3,
    columns: [{ name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 }],
    tags: [{ name: 'g', type: SqlType.INT, bytes: 4, colId: 1 }],
  },
};
const batch: Batch = { rows: 2, columns: [f64Vector(new Float64Array([1, NaN]), 1)] };

/** A mock service that responds by method name and records its calls. */
function recorder(answers: Record<string, unknown>): { service: never; asked: unknown[][] } {
  const asked: unknown[][] = [];
  const service = new Proxy(
    {},
    {
      get:
        (_target, name: string) =>
        (...args: unknown[]) => {
          asked.push([name, ...args]);
          const answer = answers[name];
          return typeof answer === 'function'
            ? (answer as (...a: unknown[]) => unknown)(...args)
            : Promise.resolve(answer);
        },
    },
  );
  return { service: service as never, asked };
}

test.each([OLDEST_LEVEL, BUILD_LEVEL])(
  'at level %d, a remote vnode receives the same requests as a local one',
  async (level) => {
    const stream = {
      async *[Symbol.asyncIterator]() {
        yield encodeBatch(batch);
      },
      cancel: () => {},
    };
    const stats: VnodeStats = {
      db: 'd1',
      tables: 1,
      rows: 2,
      version: 3,
      memoryBytes: 4,
      fileBytes: 5,
      lastChange: 2,
      logRecords: 6,
      commits: 7,
      compactionBacklog: 8,
      replication: {
        role: 'master',
        replicaId: 1,
        term: 1,
        lastVersion: 3,
        commit: 3,
        master: 1,
        members: { version: 0, voters: [1], learners: [] },
      },
    };
    const { service, asked } = recorder({
      write: { version: 9 },
      query: () => stream,
      feed: () => stream,
      digest: () => stream,
      flush: { kind: 'compacting', backlog: 1e12 },
      tids: new Uint32Array([3, 0]),
      tags: [1, null, 2n ** 60n, new Uint8Array([65])],
      stats,
    });
    const endPoint = await listening((server) => {
      serveVnodes(server, service);
    });
    const remote = remoteVnodes(client({ level }), () => endPoint);
    const payload = new Uint8Array(5_000_000).fill(3);
    expect(await remote.write(vg, 'submit', payload)).toEqual({ version: 9 });
    expect(Buffer.compare(asked.shift()![3] as Uint8Array, payload)).toBe(0);

    const test = { kind: 'range', low: -Infinity, high: 2n ** 63n, negated: false };
    const filter = { kind: 'test', operand: { source: 'tag', colId: 1 }, test };
    const tables = { kind: 'children', stableUid: 5 };
    const fragment = { kind: 'count-tables', tables, filter, functions: 1, memoryBudgetBytes: 9 };
    const selection = { kind: 'rows', uid: 1, schemaUid: 2, schemaVersion: 3, fragment };
    const requests = {
      query: { vgId: vg, fragment, atLeast: 4, lastSplit: 6 },
      feed: { vgId: vg, selection, from: 1, waitMs: 2, splits: [{ vgId: 8, offset: 3 }] },
      digest: { vgId: vg, dnodeId: 2, version: 4 },
      flush: { vgId: vg, dnodeId: 2, version: 4, compacts: true },
      tids: { vgId: vg, uids: new Float64Array([5, 2 ** 52]) },
      tags: { vgId: vg, uid: 5 },
      stats: { vgId: vg },
    };
    for (const name of ['query', 'feed', 'digest']) {
      const frames: Uint8Array[] = [];
      for await (const bytes of remote[name](requests[name])) frames.push(bytes);
      expect(frames).toEqual([encodeBatch(batch)]);
    }
    expect(await remote.flush(requests.flush)).toEqual({ kind: 'compacting', backlog: 1e12 });
    expect(await remote.tids(requests.tids)).toEqual(new Uint32Array([3, 0]));
    expect(await remote.tags(requests.tags)).toEqual([1, null, 2n ** 60n, new Uint8Array([65])]);
    expect(await remote.stats(requests.stats)).toEqual(stats);
    expect(asked.map((call) => call.slice(0, 2))).toMatchObject(Object.entries(requests));
  },
);

test.each([OLDEST_LEVEL, BUILD_LEVEL])(
  'at level %d, images and the feed are served',
  async (level) => {
    const copy = { bytes: Uint8Array.of(1, 2), last: 3, end: 4, isLeader: true };
    const { service, asked } = recorder({ readLog: copy, committed: [[2, 7]] });
    const endPoint = await listening((server) => {
      serve(server, imageCalls, service);
      serve(server, feedCalls, service);
    });
    const images = clientOf(imageCalls, client({ level }), () => endPoint);
    const feed = clientOf(feedCalls, client({ level }), () => endPoint);
    expect(await images.readLog({ vgId: vg, from: 3 })).toEqual(copy);
    expect(await images.holdLog({ vgId: vg, reader: 'feed', from: Infinity })).toBeUndefined();
    expect(await feed.committed({ topic: 't', group: 'g' })).toEqual([[2, 7]]);
    expect(asked.map((call) => call.slice(0, 2))).toEqual([
      ['readLog', { vgId: vg, from: 3 }],
      ['holdLog', { vgId: vg, reader: 'feed', from: Infinity }],
      ['committed', { topic: 't', group: 'g' }],
    ]);
  },
);

interface TestMnode {
  readonly service: MnodeService;
  readonly change: (change: CatalogChange) => void;
}

function testMnode(answers: Record<string, unknown> = {}): TestMnode {
  const listeners = new Set<(change: CatalogChange) => void>();
  const change = (news: CatalogChange): void => listeners.forEach((listener) => listener(news));
  const onChange = (listener: (news: CatalogChange) => void): (() => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
  return { service: recorder({ ...answers, onChange }).service, change };
}

function remoteMnode(...mnodes: string[]): MnodeClient {
  const remote = new MnodeClient({
    client: client(),
    mnodes: () => mnodes,
    clock: systemClock,
    random: seededRandom(1),
    searchMs: 3000,
  });
  closing.push(() => remote.close());
  return remote;
}

async function listeningMnode(mnode: TestMnode, requireLeader = (): void => {}): Promise<string> {
  let stop = (): void => {};
  const endPoint = await listening((server) => {
    stop = serveMnode(server, {
      current: () => (requireLeader(), mnode.service),
      onChange: mnode.service.onChange,
      freshness: new ReadLease({ clock: systemClock }),
      grantLease: () => 60_000,
    });
  });
  closing.push(() => stop());
  return endPoint;
}

const session = { user: 'root', db: undefined, timezone: 'UTC', dialect: 2 };

test('a remote mnode returns the same results as a local one', async () => {
  const rows = {
    kind: 'rows',
    columns: [{ name: 'n', type: SqlType.INT, bytes: 4, precision: 'ms' }],
    batches: [batch],
  };
  const database = { name: 'd1', options, vgroups: [{ vgId: vg, replicas: [1, 2, 3] }] };
  const grants = [{ db: 'd1', read: true, write: false }];
  const user = { name: 'u', privilege: 'writable', passwordId: '1', grants } as const;
  const mnode = testMnode({
    execute: rows,
    authenticate: () => Promise.reject(new TaosError(3)),
    user,
    database,
    tables: [table, undefined],
    ensureChildTables: [table],
  });
  const remote = remoteMnode(await listeningMnode(mnode));
  expect(await remote.execute('show x', session)).toEqual(rows);
  await expect(remote.authenticate('root', 'x')).rejects.toMatchObject({ code: 3 });
  expect(await remote.user('u')).toEqual(user);
  expect(await remote.database('d1')).toEqual(database);
  expect(await remote.tables('d1', ['t1', 'no'])).toEqual([table, undefined]);
  expect(
    await remote.ensureChildTables(
      'd1',
      { name: 's', uid: 5, tagIds: [1, 2] },
      [{ name: 't1', tags: [1, null] }],
      session,
    ),
  ).toEqual([table]);
});

test('redirects are followed, a dead mnode is skipped, and the leader is remembered', async () => {
  const asked = { follower: 0, leader: 0 };
  const leader = await listeningMnode(
    testMnode({
      user: () => (
        asked.leader++,
        Promise.resolve({ name: 'u', privilege: 'super', passwordId: '1' })
      ),
    }),
  );
  const follower = await listeningMnode(testMnode(), () => {
    asked.follower++;
    throw new RedirectError([leader]);
  });
  const remote = remoteMnode('127.0.0.1:1', follower);
  for (let i = 0; i < 3; i++) await remote.user('u');
  expect(asked).toEqual({ follower: 1, leader: 3 });
  expect(remote.leader).toBe(leader);
});

test('a call waits for an election, up to a deadline', async () => {
  let refusals = 2;
  const endPoint = await listeningMnode(
    testMnode({ user: { name: 'u', privilege: 'super', passwordId: '1' } }),
    () => {
      if (refusals-- > 0) throw new RedirectError([]);
    },
  );
  expect(await remoteMnode(endPoint).user('u')).toMatchObject({ name: 'u' });
  const nobody = new MnodeClient({
    client: client(),
    mnodes: () => [],
    clock: systemClock,
    random: seededRandom(1),
    searchMs: 60,
  });
  await expect(nobody.user('u')).rejects.toMatchObject({ code: 828 });
});

test("each change is delivered once, the caller's own before its result; a new mnode resets the cache", async () => {
  const mnode = testMnode({
    execute: () => {
      mnode.change({ db: 'd1', table: 'own' });
      return Promise.resolve({ kind: 'affected', rows: 0 });
    },
  });
  const endPoint = await listeningMnode(mnode);
  const second = testMnode();
  const other = await listeningMnode(second);
  let mnodes = [endPoint];
  const remote = new MnodeClient({
    client: client(),
    mnodes: () => mnodes,
    clock: systemClock,
    random: seededRandom(1),
  });
  closing.push(() => remote.close());
  const received: string[] = [];
  let wake = (): void => {};
  const until = (count: number): Promise<void> =>
    new Promise((resolve) => {
      wake = () => (received.length >= count ? resolve() : undefined);
      wake();
    });
  remote.onChange(({ db, table: name }) => {
    received.push(`${db}.${name}`);
    wake();
  });
  await until(1); // the first response is a reset
  await remote.execute('alter', session);
  expect(received).toEqual(['.undefined', 'd1.own']);
  mnode.change({ db: 'd1', table: 'x' });
  mnode.change({ db: 'd2', table: undefined });
  await until(4);
  expect(received.slice(2)).toEqual(['d1.x', 'd2.undefined']);
  mnodes = [other];
  await closing.splice(0, 1)[0]!(); // the first server stops
  await until(5);
  expect(received.slice(4)).toEqual(['.undefined']);
});

test('users are cached while changes are followed, and invalidated by a change to that user', async () => {
  let asked = 0;
  const user = { name: 'u', privilege: 'super', passwordId: '1' };
  const counted = (): Promise<typeof user> => (asked++, Promise.resolve(user));
  const mnode = testMnode({ authenticate: counted, user: counted });
  const remote = remoteMnode(await listeningMnode(mnode));
  await remote.authenticate('u', 'p');
  await remote.authenticate('u', 'p');
  expect(asked).toBe(2); // no change listener, so no caching
  let onNews = (): void => {};
  const news = (): Promise<void> => new Promise((resolve) => (onNews = resolve));
  const first = news();
  closing.push(remote.onChange(() => onNews()));
  await first;
  for (let i = 0; i < 3; i++) await remote.authenticate('u', 'p');
  await remote.user('u');
  expect(asked).toBe(3);
  for (const change of [
    { db: 'd1', table: 't' },
    { db: '', table: undefined, user: 'other' },
  ]) {
    const other = news();
    mnode.change(change);
    await other;
  }
  await remote.authenticate('u', 'p');
  expect(asked).toBe(3);
  const own = news();
  mnode.change({ db: '', table: undefined, user: 'u' });
  await own;
  await remote.authenticate('u', 'p');
  expect(asked).toBe(4);
});

test('heartbeats, pings and commands arrive unchanged', async () => {
  const report: StatusReport = {
    dnodeId: 0,
    endPoint: 'h2:6030',
    clusterId: '',
    version: '2.1.2.0',
    cores: 4,
    role: 2,
    load: { cpu: 1.5, memory: 2, disk: 3, bandwidth: 4 },
    parameters: {
      numOfMnodes: 3,
      balance: 1,
      mnodeEqualVnodeNum: 4,
      offlineThreshold: 864000,
      statusInterval: 1,
      maxTablesPerVnode: 1_000_000,
      maxVgroupsPerDb: 0,
      arbitrator: '',
      timezone: 'UTC',
    },
    vnodes: [
      {
        vgId: 2,
        replicaId: 2,
        role: 'slave',
        term: 3,
        version: 4,
        tables: 5,
        rows: 6,
        points: 7,
        storage: 8,
      },
      {
        vgId: 3,
        replicaId: 65_537,
        role: 'master',
        term: 3,
        version: 4,
        tables: 5,
        rows: 6,
        points: 7,
        storage: 8,
        optionsHash: 9,
        members: { version: 1, voters: [1, 2], learners: [3] },
      },
    ],
  };
  const answer: StatusResponse = {
    kind: 'welcome',
    dnodeId: 2,
    clusterId: 'c1',
    dnodes: [{ dnodeId: 1, endPoint: 'h1:6030' }],
    mnodes: [],
    mnodeId: 65_538,
    featureLevel: OLDEST_LEVEL,
    commands: [
      { kind: 'create', config, life: 1 },
      { kind: 'alter', config },
      { kind: 'drop', vgId: 3 },
    ],
  };
  const { service, asked } = recorder({ vnodeReport: report.vnodes[1] });
  let got: StatusReport | undefined;
  const endPoint = await listening((server) => {
    server.handle(status, async (sent, { caller }) => {
      got = sent;
      expect(caller.clusterId).toBe('');
      return answer;
    });
    server.handle(ping, () => ({
      dnodeId: 1,
      endPoint: 'h1:6030',
      clusterId: 'c1',
      version: 'v',
      letterBox: '',
    }));
    serve(server, commandCalls, service);
  });
  const joining = client({ clusterId: '' });
  expect(await joining.call(endPoint, status, report)).toEqual(answer);
  expect(got).toEqual(report);
  expect(await joining.call(endPoint, ping, undefined)).toMatchObject({ clusterId: 'c1' });
  const commands = clientOf(commandCalls, client(), () => endPoint);
  const change = { kind: 'promote', replicaId: 3 } as const;
  await commands.createVnode({ config, life: 3 });
  await commands.alterVnode(config);
  await commands.dropVnode({ vgId: vg });
  await commands.changeMembers({ vgId: vg, change });
  expect(await commands.vnodeReport({ vgId: vg })).toEqual(report.vnodes[1]);
  expect(asked.map((call) => call.slice(0, 2))).toEqual([
    ['createVnode', { config, life: 3 }],
    ['alterVnode', config],
    ['dropVnode', { vgId: vg }],
    ['changeMembers', { vgId: vg, change }],
    ['vnodeReport', { vgId: vg }],
  ]);
});

test('calls over TLS succeed only with the right certificate authority', async () => {
  const tls = newCertificate();
  const answer = { dnodeId: 1, endPoint: 'h1:6030', clusterId: 'c1', version: 'v', letterBox: '' };
  const endPoint = await listening((server) => server.handle(ping, () => answer), { tls });
  expect(await client({ tls }).call(endPoint, ping, undefined)).toEqual(answer);
  const { ca: _ca, ...withoutCa } = tls;
  await expect(client({ tls: withoutCa }).call(endPoint, ping, undefined)).rejects.toMatchObject({
    code: 11,
    wasSent: false,
  });
  await expect(client().call(endPoint, ping, undefined)).rejects.toMatchObject({ code: 11 });
});
