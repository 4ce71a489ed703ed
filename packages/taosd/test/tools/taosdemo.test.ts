/** taosdemo against three dnodes, of which one is killed. */
import { until, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { startTool } from '../run-tool.ts';

test('three dnodes share the work, and go on when one of them is killed', async () => {
  const cluster = new TestCluster({ minTablesPerVnode: 4, maxVgroupsPerDb: 3, numOfMnodes: 1 });
  try {
    await cluster.join();
    const dnodes = [await cluster.join(), await cluster.join()];
    const { first } = cluster;
    const words = ['-h', 'localhost', '-P', String(first.port), '-y', '-a', '2'];
    const rows = ['-t', '12', '-n', '3000', '-r', '50', '-T', '6'];
    const running = startTool('taosdemo', [...words, ...rows], first.dir);
    await until(
      async () =>
        Number((await first.sql('select count(*) from test.meters')).data?.[0]?.[0]) >= 6000,
    );
    await dnodes[1]!.stop('SIGKILL');
    await dnodes[1]!.start();
    const { status, out, err } = await running.result;
    expect(`${status} ${err}`).toMatch(/^0 /);
    expect(out).toContain('insert rows: 36000');
    expect(await sql(first, 'select count(*) from test.meters')).toEqual([[36_000]]);
    expect(
      new Set((await sql(first, 'show test.vgroups')).map((row) => row[4])).size,
    ).toBeGreaterThan(1);
  } finally {
    await cluster.dispose();
  }
});
