#!/usr/bin/env node
// npm run bench -- csv-import [--mb 1000] [--create]
//
// Generates a CSV file of 1,000 devices, imports it with the shell, and prints the shell's throughput and peak memory.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { readFlags } from './flags.mjs';
import { memoryOf } from './measures.mjs';
import { DB, startServer, stopServers } from './own-server.mjs';

const flags = readFlags({ mb: 1000, port: 0, create: false });
const TAOS = path.join(import.meta.dirname, '../../packages/taos/bin/taos.mjs');
const DEVICES = 1000;
const START = Date.UTC(2026, 0, 1);

/** Returns the number of rows. */
function generate(file, bytes) {
  appendFileSync(file, 'ts,device,current,voltage,phase,mode\n');
  let rows = 0;
  for (let size = 0; size < bytes;) {
    const time = new Date(START + rows).toISOString().slice(0, -1).replace('T', ' ');
    let text = '';
    for (let device = 0; device < DEVICES; device++, rows++) {
      const mode = rows % 7 === 0 ? '"stopped, by hand"' : 'running';
      text += `${time},meter-${device},${(rows % 2003) / 100},${200 + (rows % 41)},0.${rows % 997},${mode}\n`;
    }
    appendFileSync(file, text);
    size += text.length;
  }
  return rows;
}

const server = await startServer({ port: flags.port });
const [host, port] = server.dnode.endpoint.split(':');
const shell = (sql) => [TAOS, '-h', host, '-P', port, '--strict', '-s', sql];
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-csv-'));
try {
  const file = path.join(folder, 'meters.csv');
  const rows = generate(file, flags.mb * 1e6);
  const table = `create table ${DB}.m (ts timestamp, current float, voltage int, phase float, mode binary(20)) tags (device binary(16))`;
  const setup = `create database ${DB} keep 36500; ${flags.create ? '' : table}`;
  execFileSync(process.execPath, shell(setup));
  const started = performance.now();
  const child = spawn(
    process.execPath,
    shell(`insert into ${DB}.m file '${file}' with (tags='device')`),
    { stdio: 'inherit' },
  );
  let peak = 0;
  const watch = setInterval(() => (peak = Math.max(peak, memoryOf(child.pid).peakMib)), 100);
  [process.exitCode] = await once(child, 'exit');
  clearInterval(watch);
  const seconds = (performance.now() - started) / 1000;
  console.log(
    `${rows} rows in ${seconds.toFixed(1)} s, ${Math.round(rows / seconds)} per second; peak memory ${peak} MiB`,
  );
} finally {
  rmSync(folder, { recursive: true });
  await stopServers();
}
