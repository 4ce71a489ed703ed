/**
 * Two lab hosts without an arbitrator. The leader's host is permanently lost, and
 * `taosd --take-over` runs on the other.
 */
import path from 'node:path';
import { until, sql, skipUnless, expectEqualReplicas } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { expectRefused, formCluster, isServing, untilInSync } from './failover-load.ts';
import { Lab, hasLab, type LabHost } from './lab.ts';
import { startTool, type ToolResult } from '../run-tool.ts';

const WHY = 'network namespaces need root and iproute2';

let lab: Lab | undefined;
afterAll(() => lab?.dispose());

function takeOver(host: LabHost, gone: string): Promise<ToolResult> {
  const words = ['-c', path.join(path.dirname(host.dataDir), 'cfg'), '--take-over', gone, '--yes'];
  return startTool('taosd', words, host.dataDir).result;
}

test('the follower takes over on command, and the old leader is resynchronized when it returns', async (context) => {
  skipUnless(context, hasLab, WHY);
  lab = new Lab('gone', 2);
  const [first, second] = lab.hosts as [LabHost, LabHost];
  await formCluster(lab.hosts);
  // Leaders are spread, so one of the two databases is led by the host that dies.
  for (const db of ['d', 'e']) {
    await sql(first, `create database ${db} replica 2`);
    await sql(first, `create table ${db}.t (ts timestamp, v int)`);
    await sql(first, `insert into ${db}.t values (now, 1)`);
    await untilInSync(lab.hosts, db, 2);
  }

  await first.stop('SIGKILL');
  await expectRefused(second, 'select * from d.t');
  await second.stop('SIGTERM');
  expect((await takeOver(second, second.name)).err).toContain('name the lost one');
  const { status, out } = await takeOver(second, first.name);
  expect(out).toMatch(/^1 +\(metadata\) +\d+\n\d+ +[de] +\d+\nhadoop1:6030 was last seen: 20/m);
  expect(status).toBe(0);
  second.launch();
  await until(() => isServing(second));
  for (const db of ['d', 'e']) await sql(second, `insert into ${db}.t values (now, 2)`);
  await sql(second, 'create table d.later (ts timestamp, v int)');

  first.launch();

  for (const db of ['d', 'e']) {
    await untilInSync(lab.hosts, db, 2);
    expect(await sql(first, `select v from ${db}.t`)).toEqual([[1], [2]]);
    await expectEqualReplicas(first, db);
  }
});
