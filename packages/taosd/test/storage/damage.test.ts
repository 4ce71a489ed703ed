/**
 * Damaged files from an operator's view, on real processes: a file of one vnode is corrupted, the
 * server starts and serves the rest, `--check` locates the damage, and after `--repair` the server
 * serves what remains.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { newTaosd, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const program = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../bin/taosd.mjs');
/** `Data file(s) corrupted`. */
const CORRUPT = 0x0608;
const started: Taosd[] = [];

afterEach(async () => {
  for (const taosd of started.splice(0)) await taosd.dispose();
});

function run(taosd: Taosd, option: string): Promise<{ code: number | null; output: string }> {
  const child = spawn(process.execPath, [program, '-c', path.join(taosd.dir, 'cfg'), option], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, output })));
}

/** A server with databases `good` and `bad`, each with two tables whose columns differ, so that they share no block. */
async function twoDatabases(): Promise<Taosd> {
  const taosd = await newTaosd();
  started.push(taosd);
  await taosd.start();
  for (const db of ['good', 'bad']) {
    expect((await taosd.sql(`create database ${db} keep 36500`)).status).toBe('succ');
    await taosd.sql(`create table ${db}.t (ts timestamp, v int)`);
    await taosd.sql(`create table ${db}.u (ts timestamp, v bigint)`);
    await taosd.sql(
      `insert into ${db}.t values (1600000000000, 1) (1600000001000, 2) ${db}.u values (1600000000000, 7)`,
    );
  }
  return taosd;
}

/** The folder of the vnode of `bad`. */
async function badFolder(taosd: Taosd): Promise<string> {
  const answer = await taosd.sql('show bad.vgroups');
  return path.join(taosd.dataDir, `vnode/vnode${String(answer.data![0]![0])}`);
}

/** Flips a bit of a file's byte `at`. */
function flip(file: string, at: number): void {
  const bytes = readFileSync(file);
  bytes[at]! ^= 4;
  writeFileSync(file, bytes);
}

const count = async (taosd: Taosd, table: string) =>
  (await taosd.sql(`select count(*) from ${table}`)).data;

test('a damaged segment block fails only its table, with an error code, and a repair drops the block', async () => {
  const taosd = await twoDatabases();
  const folder = await badFolder(taosd);
  expect(await taosd.stop()).toBe(0);
  expect(await run(taosd, '--check')).toMatchObject({
    code: 0,
    output: expect.stringContaining('none damaged') as string,
  });
  const name = readdirSync(path.join(folder, 'tsdb')).find((file) => file.endsWith('.seg'))!;
  const segment = path.join(folder, 'tsdb', name);
  flip(segment, 48); // the values of t
  await taosd.start();
  expect(await count(taosd, 'good.t')).toEqual([[2]]);
  expect((await taosd.sql('select * from bad.u')).data).toHaveLength(1);
  expect(await taosd.sql('select * from bad.t')).toMatchObject({ status: 'error', code: CORRUPT });
  const refused = await run(taosd, '--check');
  expect(refused.code).toBe(1);
  expect(refused.output).toContain('another taosd');
  expect(await taosd.stop()).toBe(0);

  const checked = await run(taosd, '--check');
  expect(checked.code).toBe(1);
  expect(checked.output).toMatch(
    new RegExp(`tsdb/${name} +damaged at byte 16 .*: table t, 2 rows from 2020-09-13T`),
  );
  const repaired = await run(taosd, '--repair');
  expect(repaired.output).toContain('lost');
  expect(repaired.output).toContain('table t, 2 rows');
  expect(repaired.output).toContain(`${name}.damaged-1`);
  expect(repaired.code).toBe(0);
  expect(await run(taosd, '--check')).toMatchObject({ code: 0 });
  await taosd.start();
  expect((await taosd.sql('select * from bad.t')).data).toEqual([]);
  expect((await taosd.sql('select * from bad.u')).data).toHaveLength(1);
  expect((await taosd.sql('insert into bad.t values (1600000000000, 3)')).status).toBe('succ');
  expect(await count(taosd, 'bad.t')).toEqual([[1]]);
});

test('a corrupt config.json is rewritten from the metadata, without --repair', async () => {
  const taosd = await twoDatabases();
  const folder = await badFolder(taosd);
  expect(await taosd.stop()).toBe(0);
  flip(path.join(folder, 'config.json'), 72);
  expect((await run(taosd, '--check')).output).toContain('config.json ');
  await taosd.start();
  await until(async () => (await taosd.sql('select * from bad.t')).status === 'succ');
  expect(await count(taosd, 'bad.t')).toEqual([[2]]);
});

test.each(['manifest', 'meta'])(
  'a damaged %s takes only its vnode out of service, and a repair recovers what it can',
  async (part) => {
    const taosd = await twoDatabases();
    const folder = await badFolder(taosd);
    expect(await taosd.stop()).toBe(0);
    // Meta: the record before the last one, known to be synced.
    if (part === 'meta') {
      await taosd.start();
      await taosd.sql('create table bad.later (ts timestamp, v int)');
      await taosd.sql('insert into bad.later values (1600000000000, 1)');
      expect(await taosd.stop()).toBe(0);
    }
    const meta = readdirSync(path.join(folder, 'meta')).find((file) => file.endsWith('.log'))!;
    const file = part === 'meta' ? `meta/${meta}` : 'tsdb/manifest';
    flip(path.join(folder, file), 72);
    await taosd.start();
    expect(await count(taosd, 'good.t')).toEqual([[2]]);
    expect(await taosd.sql('select * from bad.t')).toMatchObject({
      status: 'error',
      code: CORRUPT,
    });
    expect(await taosd.sql('insert into bad.t values (now, 1)')).toMatchObject({
      status: 'error',
      code: CORRUPT,
    });
    const metrics = await (await fetch(`${taosd.rest}/metrics`)).text();
    expect(metrics).toMatch(/^tdnode_vnode_quarantined\{vgroup="\d+",db="bad"\} 1$/mu);
    expect(await taosd.stop()).toBe(0);
    const checked = await run(taosd, '--check');
    expect(checked.code).toBe(1);
    expect(checked.output).toContain(`${file} `);
    const repaired = await run(taosd, '--repair');
    if (part === 'meta') {
      // Only the lost records identified the table that the rows belong to.
      expect(repaired).toMatchObject({
        code: 1,
        output: expect.stringContaining('cannot be repaired') as string,
      });
      return;
    }
    expect(repaired).toMatchObject({
      code: 0,
      output: expect.stringContaining('all data is usable again') as string,
    });
    await taosd.start();
    expect(await count(taosd, 'bad.t')).toEqual([[2]]);
    expect(await count(taosd, 'bad.u')).toEqual([[1]]);
  },
);

/** Returns the error message of a statement, or '' if it succeeds. */
async function refusalOf(taosd: Taosd, statement: string): Promise<string> {
  const authorization = `Basic ${Buffer.from('root:taosdata').toString('base64')}`;
  const request = { method: 'POST', body: statement, headers: { authorization } };
  const answer = await fetch(`${taosd.rest}/rest/sql`, request);
  return answer.headers.get('x-taos-detail') ?? '';
}

test('a missing vnode folder fails its vgroup by name, is never recreated empty, and serves once restored', async () => {
  const taosd = await twoDatabases();
  const folder = await badFolder(taosd);
  const vgId = path.basename(folder).slice('vnode'.length);
  await taosd.stop('SIGKILL');
  renameSync(folder, path.join(taosd.dir, 'aside'));
  await taosd.start();
  const way = `vgroup ${vgId} is not on localhost:${taosd.port}: restore the folder vnode/vnode${vgId}`;
  for (const statement of ['select * from bad.t', 'insert into bad.t values (1600000002000, 3)'])
    expect(await refusalOf(taosd, statement)).toContain(way);
  expect((await taosd.sql('show bad.vgroups')).data![0]).toContain('unsynced');
  expect(await count(taosd, 'good.t')).toEqual([[2]]);
  expect(await taosd.stop()).toBe(0);
  expect(existsSync(folder)).toBe(false);
  renameSync(path.join(taosd.dir, 'aside'), folder);
  await taosd.start();
  expect(await count(taosd, 'bad.t')).toEqual([[2]]);
  expect((await taosd.sql('insert into bad.t values (1600000002000, 3)')).status).toBe('succ');
});

/** Returns the offsets of the records in a WAL segment (docs/internals/formats/wal.md). */
function recordsOf(log: Buffer): number[] {
  const found: number[] = [];
  for (let at = 32; at + 32 <= log.length; at += 32 + Math.ceil(log.readUInt32LE(at) / 8) * 8)
    found.push(at);
  return found;
}

test('a repair recovers the records before a damaged one in the middle of the WAL', async () => {
  const taosd = await newTaosd();
  started.push(taosd);
  await taosd.start();
  await taosd.sql('create database good keep 36500');
  await taosd.sql('create table good.t (ts timestamp, v int)');
  await taosd.sql('insert into good.t values (1600000000000, 1)');
  await taosd.sql('create database bad keep 36500 wal 2 fsync 0');
  await taosd.sql('create table bad.t (ts timestamp, v int)');
  for (let i = 0; i < 6; i++)
    await taosd.sql(`insert into bad.t values (${1600000000000 + i}, ${i})`);
  const folder = await badFolder(taosd);
  await taosd.stop('SIGKILL');
  // This replays the journal, whose copy of the record would mend the damage.
  expect((await run(taosd, '--check')).code).toBe(0);
  const name = readdirSync(path.join(folder, 'wal')).find((file) => file.endsWith('.log'))!;
  const log = path.join(folder, 'wal', name);
  const at = recordsOf(readFileSync(log)).at(-3)!;
  flip(log, at + 40);

  await taosd.start();
  expect(await count(taosd, 'good.t')).toEqual([[1]]);
  expect(await taosd.sql('select * from bad.t')).toMatchObject({ status: 'error', code: CORRUPT });
  await waitForLog(taosd, `${log}: record checksum mismatch`);
  expect(await taosd.stop()).toBe(0);
  const checked = await run(taosd, '--check');
  expect(checked.code).toBe(1);
  expect(checked.output).toMatch(
    new RegExp(`wal/${name} +damaged at byte ${at} .*: versions \\d+ to \\d+`),
  );
  const repaired = await run(taosd, '--repair');
  expect(repaired).toMatchObject({
    code: 0,
    output: expect.stringMatching(/lost .*versions \d+ to \d+/) as string,
  });
  expect(readdirSync(path.join(folder, 'wal'))).toContain(`${name}.damaged-1`);
  await taosd.start();
  expect((await taosd.sql('select v from bad.t')).data).toEqual([[0], [1], [2]]);
  expect((await taosd.sql('insert into bad.t values (1600000000003, 9)')).status).toBe('succ');
});

test('with damaged metadata, the server prints a one-line error and does not start', async () => {
  const taosd = await twoDatabases();
  expect(await taosd.stop()).toBe(0);
  flip(path.join(taosd.dataDir, 'mnode/checkpoint'), 100);
  await expect(taosd.start()).rejects.toThrow(
    /ended with 1: .*mnode\/checkpoint: checksum does not match at byte 8: run taosd --check/,
  );
  expect(await run(taosd, '--check')).toMatchObject({
    code: 1,
    output: expect.stringContaining('mnode/checkpoint') as string,
  });
  expect(await run(taosd, '--repair')).toMatchObject({
    code: 1,
    output: expect.stringContaining('restore') as string,
  });
});
