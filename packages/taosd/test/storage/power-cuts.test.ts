/** Real power cuts under the default settings: every acknowledged row is there afterwards. */
import { appendFileSync, existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import {
  USERS_DEFAULTS,
  endPoint,
  expectEqualReplicas,
  objectsOf,
  skipUnless,
  sql,
  until,
} from '@tdnode/testkit';
import { describe, expect, onTestFinished, test, type TestContext } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { LoopDisk, canCutPower, type FileSystemType } from './loop-disk.ts';

const WRITERS = 8;
/** Every so many rows go to a new table. */
const ROWS_PER_TABLE = 20;
const FIRST_TIME = Date.now() - 3_600_000;

/** A cluster with a disk for each dnode, and the rows that it has acknowledged. */
class Site {
  readonly cluster = new TestCluster(USERS_DEFAULTS);
  readonly disks = new Map<Taosd, LoopDisk>();
  readonly acknowledged: number[] = [];
  refused = 0;
  #next = 0;
  #isLoading = false;
  #writers: Promise<void>[] = [];

  static async open(context: TestContext, type: FileSystemType, size: number, vgroups: number) {
    skipUnless(context, canCutPower(type), `a power cut needs root, loop devices and mkfs.${type}`);
    const site = new Site();
    const { cluster, disks } = site;
    onTestFinished(async () => {
      site.#isLoading = false;
      await cluster.dispose();
      for (const disk of disks.values()) disk.close();
    });
    for (let i = 0; i < size; i++) {
      const dnode = await cluster.add({ minimalDataDirGB: 0.001 });
      disks.set(dnode, await LoopDisk.create(dnode.dataDir, type));
      if (i > 0) await sql(cluster.first, `create dnode '${endPoint(dnode)}'`);
      await site.start([dnode]);
      await cluster.untilReady(dnode);
    }
    await sql(cluster.first, `create database d vgroups ${vgroups}`);
    await sql(cluster.first, 'create table d.s (ts timestamp, n int) tags (k int)');
    return site;
  }

  async start(dnodes: readonly Taosd[]): Promise<void> {
    await Promise.all(dnodes.map((dnode) => dnode.start(this.disks.get(dnode)!.wrapper)));
  }

  /** Writes one row to a recent table, or to a new one. */
  async write(dnode: Taosd, table?: number): Promise<void> {
    const n = this.#next++;
    const k = table ?? Math.floor(n / ROWS_PER_TABLE) + (n % WRITERS);
    const insert = `insert into d.t${k} using d.s tags (${k}) values (${FIRST_TIME + n}, ${n})`;
    // The connection breaks when the server is killed.
    const response = await dnode.sql(insert).catch(() => undefined);
    if (response?.status === 'succ') this.acknowledged.push(n);
    else this.refused++;
  }

  startLoad(): void {
    const { dnodes } = this.cluster;
    this.#isLoading = true;
    this.#writers = Array.from({ length: WRITERS }, async (_, i) => {
      while (this.#isLoading) await this.write(dnodes[i % dnodes.length]!);
    });
  }

  async untilMoreRows(count: number): Promise<void> {
    const wanted = this.acknowledged.length + count;
    await until(() => this.acknowledged.length >= wanted);
  }

  /** Cuts the power of all hosts at once, and mounts their disks again. */
  async cutPower(): Promise<void> {
    const { dnodes } = this.cluster;
    for (const { pid } of dnodes) process.kill(pid, 'SIGSTOP');
    this.#isLoading = false;
    for (const disk of this.disks.values()) disk.cutPower();
    await Promise.all([...dnodes.map((dnode) => dnode.stop('SIGKILL')), ...this.#writers]);
    for (const disk of this.disks.values()) disk.restorePower();
  }

  async restartAndExpectAllRows(): Promise<void> {
    await this.start(this.cluster.dnodes);
    let stored = new Set<unknown>();
    await until(async () => {
      const response = await this.cluster.first.sql('select n from d.s');
      expect(response).toMatchObject({ status: 'succ' });
      stored = new Set(response.data!.flat());
    });
    expect(this.acknowledged.filter((n) => !stored.has(n))).toEqual([]);
  }

  namesIn(dnode: Taosd, folder: string): string[] {
    const path = this.disks.get(dnode)!.pathOf(folder);
    return existsSync(path) ? readdirSync(path) : [];
  }
}

/** Takes every free byte, as another program would. */
function fill(file: string): void {
  for (const bytes of [1 << 20, 4096]) {
    const part = Buffer.alloc(bytes, 1);
    expect(() => {
      for (;;) appendFileSync(file, part);
    }).toThrow('ENOSPC');
  }
}

describe.each(['ext4', 'xfs'] as const)('on %s', (type) => {
  test.for([1, 3])('%i dnodes that reuse their journals, or flush', async (size, context) => {
    const site = await Site.open(context, type, size, 6);
    const { first } = site.cluster;
    site.startLoad();
    // A block takes a page, and has at most one row of each writer.
    await site.untilMoreRows((WRITERS * 700) / size);
    await site.cutPower();
    expect(site.namesIn(first, 'journal')).toHaveLength(2);
    await site.restartAndExpectAllRows();

    site.startLoad();
    await site.untilMoreRows(200);
    await sql(first, 'flush database d');
    await site.untilMoreRows(200);
    const flushing = first.sql('flush database d').catch(() => 'cut off');
    await site.untilMoreRows(1);
    await site.cutPower();
    await flushing;
    await site.restartAndExpectAllRows();
  });

  test('an offline check replays the journal, and an orderly stop leaves none', async (context) => {
    const site = await Site.open(context, type, 1, 6);
    const { first } = site.cluster;
    site.startLoad();
    await site.untilMoreRows(500);
    await site.cutPower();
    expect(site.namesIn(first, 'journal')).not.toEqual([]);
    first.flags = ['--check'];
    first.launch(site.disks.get(first)!.wrapper);
    expect(await first.ended(), first.output).toBe(0);
    expect(site.namesIn(first, '.')).not.toContain('journal');

    first.flags = [];
    await site.restartAndExpectAllRows();
    await until(async () => {
      await site.write(first);
      return site.namesIn(first, 'journal').length > 0;
    });
    expect(await first.stop()).toBe(0);
    expect(site.namesIn(first, '.')).not.toContain('journal');
    await site.restartAndExpectAllRows();
  });

  test('a dnode whose disk is full', async (context) => {
    const site = await Site.open(context, type, 1, 6);
    const ballast = site.disks.get(site.cluster.first)!.pathOf('ballast');
    site.startLoad();
    await site.untilMoreRows(500);
    await until(() => {
      fill(ballast);
      return site.refused > 0;
    });
    await site.cutPower();
    await site.restartAndExpectAllRows();
    rmSync(ballast, { force: true });
    site.startLoad();
    await site.untilMoreRows(200);
    await site.cutPower();
    await site.restartAndExpectAllRows();
  });

  test('a deposed leader that has truncated its WAL', async (context) => {
    const site = await Site.open(context, type, 3, 1);
    const { dnodes, first } = site.cluster;
    await site.write(first, 0);
    const [vgroup] = await objectsOf(first, 'show d.vgroups');
    const position = [1, 2, 3].find((i) => vgroup![`v${i}_status`] === 'master');
    const leader = dnodes[Number(vgroup![`v${position}_dnode`]) - 1]!;
    const followers = dnodes.filter((dnode) => dnode !== leader);
    const wal = `vnode/vnode${Number(vgroup!['vgId'])}/wal`;
    const keyOf = () => site.namesIn(leader, wal).find((name) => name.startsWith('journal-'));
    const segment = site.disks.get(leader)!.pathOf(`${wal}/${site.namesIn(leader, wal)[0]!}`);
    await until(async () => {
      await site.write(leader, 0);
      return keyOf() !== undefined;
    });
    const key = keyOf();

    // Only the leader gets these rows.
    const bytesBefore = statSync(segment).size;
    for (const { pid } of followers) process.kill(pid, 'SIGSTOP');
    const writes = Array.from({ length: 50 }, () => site.write(leader, 0));
    await until(() => statSync(segment).size > bytesBefore);
    await Promise.all(followers.map((dnode) => dnode.stop('SIGKILL')));
    process.kill(leader.pid, 'SIGSTOP');

    await site.start(followers);
    const before = site.acknowledged.length;
    await until(async () => {
      await site.write(followers[0]!, 0);
      return site.acknowledged.length > before;
    });
    process.kill(leader.pid, 'SIGCONT');
    await until(() => keyOf() !== key);
    await site.cutPower();
    await Promise.all(writes);
    await site.restartAndExpectAllRows();
    await expectEqualReplicas(first, 'd');
  });
});
