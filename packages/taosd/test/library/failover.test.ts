/** `connect()` while the dnode that it uses dies or hangs. */
import { connect } from '@tdnode/client';
import { until, isFull } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';

const T0 = Date.UTC(2024, 0, 1);
const ROWS = 300_000;
const TABLES = 20;

test.each(isFull ? ['SIGKILL', 'SIGSTOP'] : ['SIGKILL'])(
  'a writer and a subscription lose no row when one of three dnodes gets %s',
  async (signal) => {
    const cluster = await clusterOf(3, { numOfMnodes: 3 });
    const urls = cluster.dnodes.map(({ rest }) => rest);
    // A batch that is sent twice is reported as duplicates.
    const db = await connect(urls, { database: 'd', retryTimeoutMs: 120_000, onWarning: () => {} });
    onTestFinished(() => db.close());
    await until(async () => {
      const roles = (await db.query('show mnodes')).map(({ role }) => role);
      expect(roles.toSorted()).toEqual(['master', 'slave', 'slave']);
    });
    await db.execute('create database d replica 3 quorum 2 vgroups 3 keep 36500');
    await db.execute('create table m (ts timestamp, v int) tags (g int)');
    await db.execute('create topic written as select v from m');

    const subscription = await db.subscribe<{ v: number }>({ topic: 'written' });
    const delivered = new Set<number>();
    const follow = async (): Promise<void> => {
      for await (const { rows } of subscription) {
        for (const { v } of rows) delivered.add(v);
        if (delivered.size === ROWS) return;
      }
    };
    const writer = await db.writer('m');
    const write = async (): Promise<void> => {
      for (let v = 0; v < ROWS; v++) {
        await writer.write({ tbname: `t${v % TABLES}`, g: v % TABLES, ts: T0 + v, v });
        if (v !== ROWS / 2) continue;
        // One batch is acknowledged by now, and the next is on its way.
        expect(writer.writtenRows).toBeGreaterThan(0);
        process.kill(cluster.first.pid, signal);
      }
      await writer.close();
    };
    await Promise.all([write(), follow()]);

    expect(writer.writtenRows).toBe(ROWS);
    expect(delivered.size).toBe(ROWS);
    const stored = await db.query<{ v: number }>('select v from m order by ts');
    expect(stored).toHaveLength(ROWS);
    expect(stored.findIndex(({ v }, i) => v !== i)).toBe(-1);
  },
);
