/**
 * The dnode that runs a large select falls silent. A suspended process keeps its sockets open, so like
 * a host without power it never tells the other dnode that it has stopped reading.
 */
import { once } from 'node:events';
import { request } from 'node:http';
import { sql, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';

const START_MS = Date.now() - 3_600_000;
const INSERTS = 4;
const ROWS_PER_INSERT = 30_000;
/** Its result has about 50 MB, which is more than the sockets take. */
const QUERY = `select row_number() over (partition by tbname order by v), concat(cast(v as varchar(8)), '${'x'.repeat(400)}') from d.s`;

async function heldBytes(dnode: Taosd): Promise<number> {
  const metrics = await dnode.metrics();
  return metrics['tdnode_query_memory_bytes']! + metrics['tdnode_query_disk_bytes']!;
}

test.for([1, 2])(
  'its fragments free their memory and files, with %i HTTP threads',
  async (httpWorkers) => {
    const cluster = new TestCluster({ numOfMnodes: 1, httpWorkers, restfulRowLimit: 10_000_000 });
    onTestFinished(() => cluster.dispose());
    const storing = await cluster.join();
    // It has no vnodes, and no temporary files into which the result could run ahead.
    const lost = await cluster.join({ role: 1, maxTmpDirGB: 0 });
    await sql(storing, 'create database d vgroups 2');
    await sql(storing, 'create table d.s (ts timestamp, v int) tags (g int)');
    for (let part = 0; part < INSERTS; part++) {
      const first = START_MS + part * ROWS_PER_INSERT;
      const rows = Array.from({ length: ROWS_PER_INSERT }, (_, i) => `(${first + i},${i % 977})`);
      await sql(storing, `insert into d.t${part % 2} using d.s tags (1) values ${rows.join('')}`);
    }

    const sent = request(`${lost.rest}/rest/sql?dialect=3`, {
      method: 'POST',
      auth: 'root:taosdata',
    });
    onTestFinished(() => void sent.destroy());
    const [{ statusCode }] = await once(sent.end(QUERY), 'response');
    expect(statusCode).toBe(200);
    await until(async () => expect(await heldBytes(storing)).toBeGreaterThan(0));
    process.kill(lost.pid, 'SIGSTOP');
    try {
      await until(async () => expect(await heldBytes(storing)).toBe(0));
    } finally {
      process.kill(lost.pid, 'SIGCONT');
    }
  },
);
