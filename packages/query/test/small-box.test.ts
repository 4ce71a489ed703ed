/** The settings and statements of docs/operate/small-box.md, on a server that a sender writes to. */
import { startDnode } from '@tdnode/testcluster';
import { temporaryFolder, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { readExamples, readPage } from './sql-examples.ts';

const PAGE = 'operate/small-box.md';

/** The page's lines of taos.cfg, each of which aligns its value with several spaces. */
function readSettings(): Record<string, string> {
  const lines = readPage(PAGE).matchAll(/^(\w+) {2,}(\S+)$/gmu);
  return Object.fromEntries(Array.from(lines, ([, name, value]) => [name!, value!]));
}

test('a host that follows the page has a size limit, a rollup and a backup', async () => {
  const settings = readSettings();
  expect(settings).toHaveProperty('memoryLimit');
  expect(settings).toHaveProperty('backupTarget');
  const backupTarget = `file://${temporaryFolder('small-box')}`;
  const dnode = await startDnode({ ...settings, backupTarget });
  const run = async (sql: string): Promise<readonly (readonly unknown[])[]> => {
    const response = await dnode.sql(sql);
    expect(response.status, JSON.stringify(response)).toBe('succ');
    return response.data!;
  };

  const [createDatabase, ...others] = readExamples(PAGE);
  await run(createDatabase!.sql);
  const written = await fetch(`${dnode.rest}/write?db=metrics&u=root&p=taosdata`, {
    method: 'POST',
    body: 'node_load1,job=node value=0.5',
  });
  expect(written.status).toBe(204);
  for (const { sql } of others) await run(sql);

  expect(await run('show sizes')).toContainEqual(expect.arrayContaining(['metrics', 8 * 2 ** 30]));
  expect(await run('show metrics.tsmas')).toHaveLength(1);
  await until(async () => {
    const rows = await run('show cluster risks');
    const statuses = Object.fromEntries(rows.map(([, risk, status]) => [String(risk), status]));
    expect(statuses).toMatchObject({
      host: 'outage',
      disk: 'loses_all',
      power: 'ok',
      backup: 'ok',
    });
  });
});
