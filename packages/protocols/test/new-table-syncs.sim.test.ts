/** Counts the syncs in a row that a write waits for if it creates tables, on disks with a fixed time per sync. */
import { startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

/** Far above the latency of messages, so that a duration counts syncs. */
const SYNC_MS = 200;
/** As in `taosd`. */
const GATHER_MS = 10;
const SERIES_PER_WRITE = 10;
const WRITES_PER_SENDER = 3;
const SUPERTABLES = ['a', 'b', 'c', 'e'];

/** Sends one row for each name, to the supertables in turn. */
type Send = (dnode: LocalDnode, names: readonly string[], second: number) => Promise<unknown>;

const supertableOf = (at: number): string => SUPERTABLES[at % SUPERTABLES.length]!;

function inserter(hint: string): Send {
  return (dnode, names, second) => {
    const clauses = names.map(
      (name, at) =>
        `d.${name} using d.${supertableOf(at)} tags ('${name}') values (${second}000, 1)`,
    );
    return sql(dnode, `insert into ${hint} ${clauses.join(' ')}`);
  };
}

const SENDERS: Record<string, Send> = {
  async points(dnode, names, second) {
    const lines = names.map((name, at) => `${supertableOf(at)},pod=${name} v=1 ${second}`);
    expect(await new ProtocolClient(dnode).write('d', lines)).toEqual([]);
  },
  inserts: inserter(''),
  'inserts by tags': inserter('/*+ by_tags */'),
};

/** The median is two. A write that just misses a sync waits for a third. */
function expectTwoSyncs(counts: readonly number[]): void {
  const sorted = counts.map(Math.round).toSorted((a, b) => a - b);
  expect(sorted[Math.floor(sorted.length / 2)]).toBe(2);
  expect(sorted.at(-1)).toBeLessThanOrEqual(3);
}

describe.each([1, 3])('with %i replicas', (replicas) => {
  let cluster: LocalCluster;
  let series = 0;
  let second = 1_700_000_000;

  const newNames = (): string[] => Array.from({ length: SERIES_PER_WRITE }, () => `p${series++}`);

  function setSyncMs(ms: number): void {
    for (const dnode of cluster.dnodes) {
      dnode.syncMs = ms;
      dnode.gatherMs = Math.min(ms, GATHER_MS);
    }
  }

  async function syncsOf(work: () => Promise<unknown>): Promise<number> {
    const startMs = cluster.clock.monotonic();
    await work();
    return (cluster.clock.monotonic() - startMs) / SYNC_MS;
  }

  /** Returns the syncs of each write. The last dnode comes first, since the first has the mnode's leader. */
  async function sendTogether(send: Send, senders: number, namesOf: (nth: number) => string[]) {
    const counts: number[] = [];
    const sending = Array.from({ length: senders }, async (_, sender) => {
      const dnode = cluster.dnodes.at(-1 - (sender % replicas))!;
      for (let nth = 0; nth < WRITES_PER_SENDER; nth++)
        counts.push(await syncsOf(() => send(dnode, namesOf(nth), second++)));
    });
    await Promise.all(sending);
    return counts;
  }

  async function expectOneTableEach(): Promise<void> {
    const counts = await Promise.all(
      SUPERTABLES.map((name) => sql(cluster.first, `select count(tbname) from d.${name}`)),
    );
    expect(counts.flat(2).reduce((sum: number, count) => sum + Number(count), 0)).toBe(series);
  }

  beforeAll(async () => {
    const settings = { numOfMnodes: replicas, balance: 0, electionTimeout: 10_000 };
    cluster = await startCluster({ dnodes: replicas, hasSlowDisks: true, settings });
    const options = `replica ${replicas} quorum ${Math.min(replicas, 2)} wal 2 fsync 0`;
    await sql(cluster.first, `create database d keep 36500 vgroups 3 ${options}`);
    for (const name of SUPERTABLES)
      await sql(
        cluster.first,
        `create table d.${name} (ts timestamp, v double) tags (pod nchar(9))`,
      );
    for (const send of Object.values(SENDERS)) await sendTogether(send, replicas, newNames);
    await cluster.advance(5000);
    setSyncMs(SYNC_MS);
  });

  afterAll(async () => {
    setSyncMs(0);
    await cluster.close();
  });

  describe.each(Object.entries(SENDERS))('%s', (_, send) => {
    test('of one sender wait for two syncs', async () => {
      const counts = await sendTogether(send, 1, newNames);
      expectTwoSyncs(counts);
      await expectOneTableEach();
    });

    test('of eight senders wait for two syncs', async () => {
      const counts = await sendTogether(send, 8, newNames);
      expectTwoSyncs(counts);
      await expectOneTableEach();
    });

    test('of eight senders with the same new series wait for two syncs', async () => {
      const shared = Array.from({ length: WRITES_PER_SENDER }, newNames);
      const counts = await sendTogether(send, 8, (nth) => shared[nth]!);
      expectTwoSyncs(counts);
      await expectOneTableEach();
    });
  });
});
