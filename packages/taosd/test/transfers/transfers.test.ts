/** Backups and dumps of sources and pipes. Their broker and target are unreachable. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { reservePorts } from '@tdnode/launch';
import { until, sql } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { createTransfers, listed, remotesAt } from '../../../pipes/test/unreachable-transfers.ts';
import { clusterOf } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { runTool } from '../run-tool.ts';

const folder = mkdtempSync(join(tmpdir(), 'transfers-'));
const unused = await reservePorts();
const SETTINGS = {
  numOfMnodes: 1,
  backupTarget: pathToFileURL(folder).href,
  ...remotesAt(unused.port),
};
afterAll(() => {
  unused.release();
  rmSync(folder, { recursive: true });
});

const statuses = async (dnode: Taosd) => (await listed(dnode)).map((row) => row[2]);

test('they come back paused from a backup and from a dump', async () => {
  const { first: taosd } = await clusterOf(1, SETTINGS);
  const dump = (...words: string[]) =>
    runTool('taosdump', ['-h', 'localhost', '-P', String(taosd.port), ...words], folder);
  const restore = async (text: string) => JSON.stringify(await sql(taosd, `restore ${text}`));
  await createTransfers(taosd, 1);
  const statements = await sql(taosd, 'show statements');
  const clientIds = () => sql(taosd, 'select client_id from information_schema.ins_sources');
  const ids = await clientIds();
  await sql(taosd, 'backup database d');
  await dump('-o', 'dump', '-D', 'd');
  expect(await restore('database d as e')).toContain('pipe t0 is left out');
  for (const bringBack of [
    () => restore('database d'),
    async () => (await dump('-i', 'dump')).err,
  ]) {
    await sql(taosd, 'drop database d');
    const message = await bringBack();
    expect(message).toContain('source t0 is paused until you run: resume source t0');
    expect(message).toContain('pipe t0 is paused');
    expect(await statuses(taosd)).toEqual(['paused', 'paused']);
    expect(await sql(taosd, 'show statements')).toEqual(statements);
    expect(await clientIds()).toEqual(ids);
  }
  await sql(taosd, 'resume pipe t0');
  expect((await dump('-i', 'dump')).err).toBe('');
  await until(async () => expect(await statuses(taosd)).toEqual(['paused', 'failing']));
  expect((await taosd.finalLog()) + taosd.output).not.toContain('s3cret');
});
