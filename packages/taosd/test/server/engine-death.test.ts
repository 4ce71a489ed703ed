/**
 * Engine threads that die under load, on a single dnode and on one of three. The dnode must recover
 * by itself, keep every acknowledged row exactly once, and log the cause.
 */
import { until, sql, expectEqualReplicas } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const preload = new URL('end-engines.mjs', import.meta.url).href;
const { NODE_OPTIONS = '' } = process.env;
process.env['NODE_OPTIONS'] = `${NODE_OPTIONS} --import=${preload}`;

const FIRST_TS = 1_600_000_000_000;
const WRITERS = 4;
const cluster = new TestCluster();
const running: Taosd[] = [];

afterAll(async () => {
  process.env['NODE_OPTIONS'] = NODE_OPTIONS;
  await cluster.dispose();
  await Promise.all(running.map((taosd) => taosd.dispose()));
});

/** Writes single rows into its own table until stopped, and records the acknowledged ones. */
class Writer {
  readonly acknowledged: number[] = [];
  readonly #done: Promise<void>;
  #isStopping = false;
  #nextTs = FIRST_TS;

  readonly table: string;

  constructor(taosd: Taosd, table: string) {
    this.table = table;
    this.#done = this.#write(taosd);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#done;
  }

  async #write(taosd: Taosd): Promise<void> {
    while (!this.#isStopping) {
      const ts = this.#nextTs++;
      const { status } = await taosd.sql(`insert into ${this.table} values (${ts}, 1)`);
      if (status === 'succ') this.acknowledged.push(ts);
    }
  }
}

/** Repeatedly terminates the engines of `victim` under write load, then verifies every row. */
async function endEnginesUnderLoad(victim: Taosd, client: Taosd, db: string): Promise<void> {
  const writers: Writer[] = [];
  for (let i = 0; i < WRITERS; i++) {
    await sql(client, `create table ${db}.t${i} (ts timestamp, v int)`);
    writers.push(new Writer(client, `${db}.t${i}`));
  }
  const total = (): number => writers.reduce((sum, one) => sum + one.acknowledged.length, 0);
  for (let round = 1; round <= 3; round++) {
    const before = total();
    await until(async () => total() >= before + 100);
    process.kill(victim.pid, 'SIGWINCH');
    await waitForLog(victim, new RegExp(`(?:ERROR.*engine 0 exited[^]*?){${round}}`));
    await until(async () => (await fetch(`${victim.rest}/-/ready`)).ok);
  }
  const before = total();
  await until(async () => total() >= before + 100);
  for (const writer of writers) {
    const { table, acknowledged } = writer;
    await writer.stop();
    const answer = await client.sql(`select ts from ${table}`, '/rest/sqlt');
    const stored = answer.data!.map(([ts]) => Number(ts));
    const distinct = new Set(stored);
    expect(distinct.size, `${table} has rows twice`).toBe(stored.length);
    expect(acknowledged.filter((ts) => !distinct.has(ts))).toEqual([]);
  }
}

test('a single dnode recovers', async () => {
  const taosd = await startTaosd();
  running.push(taosd);
  await sql(taosd, 'create database d keep 36500');
  await endEnginesUnderLoad(taosd, taosd, 'd');
});

test('the leader of three replicas recovers', async () => {
  const first = await cluster.join();
  const second = await cluster.join();
  await cluster.join();
  await sql(first, 'create database d replica 3 quorum 2 keep 36500');
  await endEnginesUnderLoad(first, second, 'd');
  await expectEqualReplicas(second, 'd');
});
