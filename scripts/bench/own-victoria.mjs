// A VictoriaMetrics on loopback, with its defaults and a temporary folder.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { Server } from './server.mjs';

async function freePort() {
  const listener = createServer().listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address();
  await once(listener.close(), 'close');
  return port;
}

/** Resolves when the program has logged that it has started. */
async function started(child) {
  await once(child, 'spawn');
  let last = '';
  for await (last of createInterface(child.stderr))
    if (last.includes('starting http server')) return;
  throw new Error(`VictoriaMetrics has not started: ${last}`);
}

export async function startVictoria(program) {
  const address = `127.0.0.1:${await freePort()}`;
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-victoria-'));
  const flags = [`-httpListenAddr=${address}`, `-storageDataPath=${folder}`];
  const child = spawn(program, flags, { stdio: ['ignore', 'ignore', 'pipe'] });
  process.once('exit', () => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  });
  await started(child);
  child.stderr.resume();
  // It logs that line just before it listens.
  await new Promise((resolve) => setTimeout(resolve, 500));
  const url = `http://${address}`;
  const server = new Server(`victoria=${url}`, {});
  async function countSamples(metric) {
    await fetch(`${url}/internal/force_flush`);
    const exported = await fetch(`${url}/api/v1/export?match[]=${metric}`);
    const series = (await exported.text()).split('\n').filter((line) => line !== '');
    return series.reduce((sum, line) => sum + JSON.parse(line).values.length, 0);
  }
  async function stop() {
    await server.close();
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  return { server, countSamples, stop };
}
