/**
 * Vnode moves under write load: manual moves, changes of the replica count and
 * dropped dnodes, as well as dnode roles. No statement may fail, no row may be lost or duplicated,
 * and a move must finish whichever dnode is killed during it.
 */
import { startCluster, waitForLog, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { pause, until, sql, isFull, expectEqualReplicas } from '@tdnode/testkit';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';

const NOT_IN_DNODE = 824;
const ALREADY_MOVING = 769;
const BEGIN = 1_600_000_000_000;
const ROWS = 20_000;
const ROWS_PER_STATEMENT = 5000;
const TABLES_PER_VNODE = 4;

/** One vnode per four tables. */
const smallVnodes = {
  minTablesPerVnode: TABLES_PER_VNODE,
  tableIncStepPerVnode: TABLES_PER_VNODE,
  maxVgroupsPerDb: 16,
};

async function clusterOf(
  settings: Record<string, string | number>,
  each: readonly Record<string, string | number>[],
): Promise<LocalCluster> {
  const cluster = await startCluster({ dnodes: 0, settings });
  for (const own of each) await cluster.join(own);
  return cluster;
}

/** Returns the ids of the dnodes with an in-sync mnode, leader first. */
async function mnodes(dnode: LocalDnode): Promise<number[]> {
  const rows = await sql(dnode, 'show mnodes');
  const inSync = rows.filter(([, , role]) => role === 'master' || role === 'slave');
  const sorted = inSync.toSorted((a, b) => Number(b[2] === 'master') - Number(a[2] === 'master'));
  return sorted.map(([id]) => Number(id));
}

/** Waits until a dnode has stopped because it was dropped. */
async function untilDropped(dnode: LocalDnode): Promise<void> {
  await until(() => !dnode.isRunning);
  expect(dnode.log.text).toContain('was dropped from this cluster');
}

/** Vnodes by dnode id. */
async function counts(dnode: LocalDnode): Promise<Record<string, number>> {
  const rows = await sql(dnode, 'show dnodes');
  return Object.fromEntries(rows.map(([id, , vnodes]) => [String(id), Number(vnodes)]));
}

interface Vgroup {
  readonly vgId: number;
  /** Dnode ids and roles, without empty slots. */
  readonly replicas: readonly (readonly [dnodeId: number, role: string])[];
}

async function vgroups(dnode: LocalDnode, db: string): Promise<Vgroup[]> {
  return (await sql(dnode, `show ${db}.vgroups`)).map((row) => {
    const replicas: [number, string][] = [];
    for (let i = 4; i + 1 < row.length; i += 2)
      if (Number(row[i]) > 0) replicas.push([Number(row[i]), String(row[i + 1])]);
    return { vgId: Number(row[0]), replicas };
  });
}

/** Creates `count` tables `t0`, `t1`, … with rows, four per vnode. */
async function fill(dnode: LocalDnode, db: string, count: number, rows = 10): Promise<void> {
  await sql(dnode, `create table ${db}.s (ts timestamp, v int) tags (g int)`);
  const values = Array.from({ length: rows }, (_, i) => `(${BEGIN + i},${i})`);
  for (let t = 0; t < count; t++)
    for (let i = 0; i < rows; i += ROWS_PER_STATEMENT) {
      const some = values.slice(i, i + ROWS_PER_STATEMENT).join('');
      await sql(dnode, `insert into ${db}.t${t} using ${db}.s tags (${t}) values ${some}`);
    }
}

/** A writer's first timestamp, after the rows of `fill`. */
const WRITER_BEGIN = BEGIN + 1_000_000;

/**
 * Writes rows `from`, `from` + 1, … round-robin to the tables until `stop`. A failed row is retried
 * on the next dnode.
 */
class Writer {
  readonly #dnodes: readonly LocalDnode[];
  readonly #db: string;
  readonly #tables: number;
  readonly #done: Promise<void>;
  #isStopping = false;
  /** Rows below this number are acknowledged. */
  rows: number;
  readonly failures: string[] = [];

  constructor(dnodes: readonly LocalDnode[], db: string, tables: number, from = 0) {
    this.#dnodes = dnodes;
    this.#db = db;
    this.#tables = tables;
    this.rows = from;
    this.#done = this.#run();
  }

  /** Resolves when some more rows have been acknowledged. */
  async untilProgress(): Promise<void> {
    const before = this.rows;
    await until(async () => this.rows > before + this.#tables);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#done;
  }

  async #run(): Promise<void> {
    for (let turn = 0; !this.#isStopping; turn++) {
      const values = `(${WRITER_BEGIN + this.rows}, ${this.rows})`;
      const text = `insert into ${this.#db}.t${this.rows % this.#tables} values ${values}`;
      const answer = await this.#dnodes[turn % this.#dnodes.length]!.sql(text).catch(String);
      if (typeof answer === 'string') this.failures.push(answer);
      else if (answer.status === 'succ') this.rows++;
      else this.failures.push(`${answer.code} ${answer.desc}`);
      await pause(2); // the cluster's clock gains only while the process is idle
    }
  }
}

describe('balance 0', () => {
  let cluster: LocalCluster;
  let written = 0;
  let writer: Writer | undefined;
  afterEach(async () => {
    await writer?.stop();
    written = Math.max(written, writer?.rows ?? 0);
  });
  beforeAll(async () => {
    cluster = await clusterOf({ ...smallVnodes, balance: 0 }, [{}, {}]);
    const { first } = cluster;
    await until(async () => (await mnodes(first)).length === 2);
    await sql(first, 'create database d cache 1 blocks 3');
    await fill(first, 'd', 4 * TABLES_PER_VNODE, ROWS);
    await cluster.join();
    await until(async () => (await mnodes(first)).length === 3);
  });
  afterAll(() => cluster.close());

  /** Checks that every row from `fill` and from the writers exists exactly once. */
  async function expectAllRows(dnode: LocalDnode): Promise<void> {
    const sum = (16 * ROWS * (ROWS - 1)) / 2;
    const filled = `select count(*), sum(v) from d.s where ts < ${WRITER_BEGIN}`;
    expect(await sql(dnode, filled)).toEqual([[16 * ROWS, sum]]);
    const own = `select count(*), sum(v) from d.s where ts >= ${WRITER_BEGIN}`;
    expect(await sql(dnode, own)).toEqual([[written, (written * (written - 1)) / 2]]);
  }

  /** The vgroup's previous move may still be ending, although `show vgroups` has its result. */
  async function move(vgId: number, from: number, to: number): Promise<void> {
    const text = `alter dnode ${from} balance "vnode:${vgId}-dnode:${to}"`;
    let code: number | undefined;
    await until(async () => {
      ({ code } = await cluster.first.sql(text));
      return code !== ALREADY_MOVING;
    });
    expect(code, text).toBe(0);
  }

  /** Requests the move again, until it is either complete or accepted. */
  async function requestMoveAgain(vgId: number, from: number, to: number): Promise<void> {
    await until(async () => {
      const text = `alter dnode ${from} balance "vnode:${vgId}-dnode:${to}"`;
      const { code } = await cluster.first.sql(text);
      return code === 0 || code === NOT_IN_DNODE;
    });
  }

  async function untilOn(vgId: number, dnodeId: number): Promise<void> {
    await until(async () => {
      const { replicas } = (await vgroups(cluster.first, 'd')).find((one) => one.vgId === vgId)!;
      return JSON.stringify(replicas) === JSON.stringify([[dnodeId, 'master']]);
    });
  }

  test('a vnode moves on request, and no other moves automatically', async () => {
    const { first, dnodes } = cluster;
    expect(await counts(first)).toEqual({ 1: 2, 2: 2, 3: 0 });
    const [vgroup] = (await vgroups(first, 'd')).filter(({ replicas }) => replicas[0]![0] === 1);
    writer = new Writer(dnodes, 'd', 16);
    await writer.untilProgress();
    await move(vgroup!.vgId, 1, 3);
    await untilOn(vgroup!.vgId, 3);
    await writer.untilProgress();
    await writer.stop();
    expect(writer.failures).toEqual([]);
    expect(await counts(first)).toEqual({ 1: 1, 2: 2, 3: 1 });
    written = writer.rows;
    await expectAllRows(dnodes[2]!);
  });

  test('an impossible move is refused with the reason', async () => {
    const { first } = cluster;
    const [one] = await vgroups(first, 'd');
    const here = one!.replicas[0]![0];
    const there = here === 1 ? 2 : 1;
    const refusal = async (dnode: number, text: string) => {
      const { code, desc } = await first.sql(`alter dnode ${dnode} balance "${text}"`);
      return [code, desc];
    };
    expect(await refusal(here, 'vnode:99-dnode:2')).toEqual([818, 'VGroup does not exist']);
    expect(await refusal(there, `vnode:${one!.vgId}-dnode:3`)).toEqual([
      NOT_IN_DNODE,
      'Vgroup not in dnode',
    ]);
    expect(await refusal(here, `vnode:${one!.vgId}-dnode:${here}`)).toEqual([
      825,
      'Vgroup already in dnode',
    ]);
    expect((await refusal(here, `vnode:${one!.vgId}-dnode:9`))[0]).toBe(817);
    expect((await refusal(here, 'vnode:2,dnode:3'))[0]).toBe(512);
  });

  const moments = isFull ? [0, 30, 60, 100, 150, 300] : [0, 150];
  test.each(
    (['source', 'target', 'mnode'] as const).flatMap((victim) =>
      moments.map((afterMs) => ({ victim, afterMs })),
    ),
  )(
    'a move completes although the $victim is killed $afterMs ms after it starts',
    async (scene) => {
      const { dnodes, first } = cluster;
      const alive = async (): Promise<boolean> => (await mnodes(first)).length === 3;
      await until(() => alive().catch(() => false));
      const [leader] = await mnodes(first);
      const [vgroup] = await vgroups(first, 'd');
      const source = vgroup!.replicas[0]![0];
      const target = [1, 2, 3].find((id) => id !== source && id !== leader)!;
      writer = new Writer(dnodes, 'd', 16, written);
      await writer.untilProgress();
      await move(vgroup!.vgId, source, target);
      const id = { source, target, mnode: leader! }[scene.victim];
      await cluster.clock.sleep(scene.afterMs);
      await dnodes[id - 1]!.kill();
      await dnodes[id - 1]!.startServing();
      // A target that misses three reports, as on a busy machine, is abandoned, so the move must be
      // requested again.
      if (scene.victim === 'target') await requestMoveAgain(vgroup!.vgId, source, target);
      await untilOn(vgroup!.vgId, target);
      await writer.untilProgress();
      await writer.stop();
      written = writer.rows;
      for (const dnode of dnodes) await expectAllRows(dnode);
    },
  );
});

describe('balance 1', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await clusterOf(smallVnodes, [{}, {}, {}]);
    await until(async () => (await mnodes(cluster.first)).length === 3);
  });
  afterAll(() => cluster.close());

  test('manual moves are refused while balancing is automatic', async () => {
    const { first } = cluster;
    const { code, desc } = await first.sql('alter dnode 1 balance "vnode:2-dnode:3"');
    expect([code, desc]).toEqual([823, 'Balance already enabled']);
  });

  test('replicas go from one to three, to two and back to one while clients write and read', async () => {
    const { first, dnodes } = cluster;
    await sql(first, 'create database d cache 1 blocks 3');
    await fill(first, 'd', 3 * TABLES_PER_VNODE, ROWS_PER_STATEMENT);
    const writer = new Writer(dnodes, 'd', 3 * TABLES_PER_VNODE);
    await writer.untilProgress();
    for (const replica of [3, 2, 1]) {
      await sql(first, `alter database d replica ${replica}`);
      await until(async () =>
        (await vgroups(first, 'd')).every(({ replicas }) => {
          const roles = replicas.map(([, role]) => role).toSorted();
          return roles.join() === ['master', 'slave', 'slave'].slice(0, replica).join();
        }),
      );
      await writer.untilProgress();
      // A vnode that is being rebalanced is briefly counted twice.
      await until(async () => {
        const all = Object.values(await counts(first)).reduce((a, b) => a + b);
        return all === 3 * replica;
      });
    }
    await writer.stop();
    expect(writer.failures).toEqual([]);
    const total = 3 * TABLES_PER_VNODE * ROWS_PER_STATEMENT + writer.rows;
    for (const dnode of dnodes)
      expect(await sql(dnode, 'select count(*) from d.s')).toEqual([[total]]);
    await expectEqualReplicas(first, 'd');
    await sql(first, 'drop database d');
  });

  test('more replicas than dnodes are refused', async () => {
    const { first } = cluster;
    await sql(first, 'create database e');
    expect((await first.sql('alter database e replica 4')).status).toBe('error');
    await sql(first, 'drop database e');
  });

  test('dropping a dnode from a three-replica database leaves two replicas that serve', async () => {
    const { first, dnodes } = cluster;
    await sql(first, 'create database f replica 3 quorum 2');
    await fill(first, 'f', TABLES_PER_VNODE);
    const [leader] = await mnodes(first);
    const leaving = [3, 2].find((id) => id !== leader)!;
    const { code } = await first.sql(`drop dnode ${leaving}`);
    expect(code, 'three replicas need three dnodes').toBe(820);
    await sql(first, 'alter database f replica 2');
    await sql(first, `drop dnode ${leaving}`);
    await untilDropped(dnodes[leaving - 1]!);
    // The dropped database d was opened to be moved, and its vnodes count until it is closed again.
    await until(async () => expect(Object.values(await counts(first))).toEqual([1, 1]));
    expect(await sql(first, 'select count(*) from f.s')).toEqual([[10 * TABLES_PER_VNODE]]);
    await expectEqualReplicas(first, 'f');
    await sql(first, 'insert into f.t0 values (now, 1)');
  });
});

describe('dnode roles and offline dnodes', () => {
  test('role 1 gets no vnodes and role 2 no mnode, as show dnodes reports', async () => {
    const cluster = await clusterOf(smallVnodes, [{ role: 1 }, { role: 2 }, {}, { role: 2 }]);
    const { first } = cluster;
    await until(async () => (await mnodes(first)).length === 2);
    expect((await sql(first, 'show dnodes')).map((row) => row[5])).toEqual([
      'mnode',
      'vnode',
      'any',
      'vnode',
    ]);
    await sql(first, 'create database d');
    await fill(first, 'd', 11 * TABLES_PER_VNODE, 1);
    // The mnode of dnode 3 counts for four vnodes.
    expect(await counts(first)).toEqual({ 1: 0, 2: 5, 3: 1, 4: 5 });
    expect(await mnodes(first)).toEqual([1, 3]);
    expect(await sql(first, 'select count(*) from d.s')).toEqual([[11 * TABLES_PER_VNODE]]);
  });

  test('no replica can be placed if no dnode accepts vnodes', async () => {
    const cluster = await clusterOf({}, [{ role: 1 }]);
    const { code, desc } = await cluster.first.sql('create database d');
    expect([code, desc]).toEqual([898, 'Invalid database options']);
  });

  test('a dnode that is offline longer than offlineThreshold is dropped and cannot rejoin', async () => {
    const settings = { ...smallVnodes, offlineThreshold: 5, numOfMnodes: 1 };
    const cluster = await clusterOf(settings, [{}, {}, {}, {}]);
    const { first } = cluster;
    await sql(first, 'create database d replica 3 quorum 2');
    await fill(first, 'd', 2 * TABLES_PER_VNODE);
    const gone = cluster.dnodes[3]!;
    await gone.kill();
    await until(async () => (await cluster.stateOf(gone))?.reason === 'status msg timeout');
    await until(async () => (await cluster.stateOf(gone)) === undefined);
    await waitForLog(first, 'exceeded offlineThreshold and is dropped');
    await until(async () => {
      const all = await vgroups(first, 'd');
      return all.every(({ replicas }) => {
        const roles = replicas.map(([, role]) => role).toSorted();
        return replicas.every(([id]) => id < 4) && roles.join() === 'master,slave,slave';
      });
    });
    const rows = 2 * TABLES_PER_VNODE * 10;
    expect(await sql(first, 'select count(*) from d.s')).toEqual([[rows]]);
    await gone.start();
    await untilDropped(gone);
    await expectEqualReplicas(first, 'd');
  });
});
