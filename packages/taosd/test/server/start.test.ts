/** `start()` as a program uses it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { isListening, start, type LocalServer, type StartOptions } from '@tdnode/launch';
import { until, postSql } from '@tdnode/testkit';
import pg from 'pg';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runTool } from '../run-tool.ts';

const portOf = (address: string): number => Number(address.split(':').at(-1));

function newFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-start-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function started(options?: StartOptions): Promise<LocalServer> {
  const server = await start(options);
  onTestFinished(server.stop);
  return server;
}

async function sql(url: string, text: string): Promise<unknown> {
  const response = await postSql(`${url}/rest/sql`, text);
  expect(response.desc, text).toBeUndefined();
  return response.data;
}

async function fill(url: string, options = ''): Promise<void> {
  await sql(url, `create database d ${options}`);
  await sql(url, 'create table d.t (ts timestamp, v int)');
  await sql(url, 'insert into d.t values (now, 7)');
}

async function occupy(port: number): Promise<void> {
  const other = createServer((_, response) => response.end()).listen(port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
}

test('servers start at once, on loopback only, whatever the environment says', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('TDNODE_ROOT_PASSWORD', 'another');
  vi.stubEnv('NODE_OPTIONS', '--import=a-loader-of-the-parent');
  const servers = await Promise.all([started(), started()]);
  for (const { url, postgresUrl, dir, dnodes, stop } of servers) {
    await fill(url);
    const client = new pg.Client(`${postgresUrl}/d`);
    await client.connect();
    expect((await client.query('select v from t')).rows).toEqual([{ v: 7 }]);
    await client.end();
    for (const port of [url, postgresUrl, dnodes[0]!.endpoint].map(portOf))
      await expect(once(connect(port, '127.0.0.2'), 'connect')).rejects.toThrow('ECONNREFUSED');

    const pid = dnodes[0]!.pid!;
    await Promise.all([stop(), stop()]);
    expect(() => process.kill(pid, 0)).toThrow('ESRCH');
    expect(existsSync(dir)).toBe(false);
    await expect(dnodes[0]!.start()).rejects.toThrow('was stopped');
  }
});

test('a given folder serves one server at a time, and opens again, also as a copy', async () => {
  const dir = path.join(newFolder(), `it's "#1" @ $HOME`, 'é'.repeat(100));
  const starts = [started({ dir }), started({ dir })];
  await expect(Promise.all(starts)).rejects.toThrow('is using the data folder');
  const first = await Promise.any(starts);
  await fill(first.url);
  await first.stop();
  await runTool('taosd', ['-c', 'last-start.cfg', '--check'], first.dnodes[0]!.dir);
  await expect(start({ dir: `${dir}/dnode1/data` })).rejects.toThrow('the dataDir of a server');

  cpSync(dir, `${dir}2`, { recursive: true });
  const copy = await started({ dir: `${dir}2` });
  expect(await sql(copy.url, 'select v from d.t')).toEqual([[7]]);
  expect(copy.url).not.toBe(first.url);
});

test('a cluster survives a crash at once, and opens again when its ports are taken', async () => {
  const dir = newFolder();
  const settings = { monitor: 0 };
  const old = await started({ dir, dnodes: 3, settings });
  await fill(old.url, 'replica 3 quorum 2');
  await old.dnodes[0]!.stop('SIGKILL');
  await sql(old.urls[1]!, 'create table d.u (ts timestamp, v int)');
  await old.dnodes[0]!.start();
  await sql(old.url, "alter user root pass 'changed'");
  await old.stop();
  for (const { endpoint } of old.dnodes) await occupy(portOf(endpoint));

  await expect(start({ dir, dnodes: 2 })).rejects.toThrow('holds a cluster of 3');
  const { urls, dnodes } = await started({ dir, settings });
  expect(new Set([...urls, ...old.urls]).size).toBe(6);
  const headers = { authorization: `Basic ${btoa('root:changed')}` };
  const ask = async (url: string, body: string) =>
    (await fetch(`${url}/rest/sql`, { method: 'POST', headers, body })).text();
  const shown = await ask(urls[2]!, 'show dnodes');
  for (const { url, endpoint } of dnodes) {
    expect(shown).toContain(endpoint);
    expect(await ask(url, 'select v from d.t')).toContain('"data":[[7]]');
  }
});

test.each([
  ['has nothing more to do', ''],
  [
    'is killed',
    "process.kill(server.dnodes[0].pid, 'SIGSTOP'); process.kill(-process.pid, 'SIGKILL');",
  ],
])('the server and its temporary folder go when the parent %s', async (_, end) => {
  const script = `
    const server = await (await import('@tdnode/launch')).start();
    console.log(JSON.stringify(server));
    ${end}`;
  const options = { cwd: import.meta.dirname, detached: true };
  const parent = spawn(process.execPath, ['--input-type=module', '-e', script], options);
  const { url, dir } = JSON.parse((await parent.stdout.toArray()).join('')) as LocalServer;
  await until(async () => !(await isListening(portOf(url))));
  await until(() => !existsSync(dir));
});

test('a failed start names its cause, and leaves the folder as usable as it was', async () => {
  const dir = newFolder();
  const file = path.join(dir, 'notes');
  writeFileSync(file, 'kept');
  await expect(start({ dir: file })).rejects.toThrow('not a directory');
  await expect(start({ dir, dnodes: 3, settings: { cache: 'many' } })).rejects.toThrow(
    'cache many: expected an integer',
  );
  await expect(start({ dir, settings: { timezon: 'UTC' } })).rejects.toThrow('mean timezone?');
  const { dnodes } = await started({ dir });
  expect(dnodes).toHaveLength(1);
  const serverPort = portOf(dnodes[0]!.endpoint);
  await expect(start({ settings: { serverPort } })).rejects.toThrow(`${serverPort} is in use`);
  expect(readFileSync(file, 'utf8')).toBe('kept');
});

test.each([
  ['var/db', "the options must be an object, not 'var/db'"],
  [{ dataDir: 'x' }, "an option must be dir, dnodes or settings, not 'dataDir'"],
  [{ dir: '' }, "dir must be a path, not ''"],
  [{ dnodes: 0 }, 'dnodes must be an integer from 1 to 32, not 0'],
  [{ settings: { LISTENHOST: '127.0.0.2' } }, 'start() sets LISTENHOST itself'],
  [{ settings: { zone: 'a\nmonitor 0' } }, 'zone must be a number or one line of text'],
  [{ settings: { monitor: false } }, 'monitor must be a number or one line of text'],
])('start(%j) is refused', async (options, message) => {
  await expect(start(options as StartOptions)).rejects.toThrow(message);
});
