// What the benchmarks of cold reads share: slow reads, eviction, and inserts beside a query. Linux only.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { NodeFileCache } from '@tdnode/common';
import { DB } from './own-server.mjs';
import { concurrently } from './writes.mjs';

const INSERT_PAUSE_MS = 5;
const cache = new NodeFileCache();

/** The environment of a server whose uncached reads take this much longer. A delay needs `cc`. */
export function withReadDelay(delayMs) {
  if (delayMs === 0) return process.env;
  const library = path.resolve(import.meta.dirname, '../../var/slow-reads.so');
  mkdirSync(path.dirname(library), { recursive: true });
  const source = path.join(import.meta.dirname, 'slow-reads.c');
  execFileSync('cc', ['-shared', '-fPIC', '-O2', '-w', '-o', library, source]);
  return { ...process.env, LD_PRELOAD: library, TDNODE_READ_DELAY_US: String(delayMs * 1000) };
}

/** Writes a fleet into one vgroup, which also gets the table `now` for `insertTimesDuring`. */
export async function writeFleet(server, fleet, options = '') {
  await server.recreate(`vgroups 1 ${options}`);
  await server.rows('create table now (ts timestamp, v int)');
  for (const sql of fleet.createStatements()) await server.rows(sql);
  await concurrently(fleet.inserts(), ({ sql }) => server.rows(sql));
  await server.rows(`compact database ${DB}`);
}

/** A server's segment files. One that is removed meanwhile is left out. */
export function segmentsOf(server) {
  const folder = path.join(server.dnode.dir, 'data/vnode');
  return readdirSync(folder, { recursive: true })
    .filter((name) => name.endsWith('.seg'))
    .map((name) => path.join(folder, name))
    .map((file) => ({ file, size: statSync(file, { throwIfNoEntry: false })?.size }))
    .filter(({ size }) => size !== undefined);
}

export function evictSegments(server) {
  for (const { file, size } of segmentsOf(server))
    cache.evict({ path: file, position: 0, length: size });
}

/** The bytes that a server has read from disks so far. */
export function diskBytesOf({ pid }) {
  return Number(/^read_bytes: (\d+)/mu.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))[1]);
}

let insertedRows = 0;

/** Inserts single rows until the work has ended, and returns the time of each in ms. */
export async function insertTimesDuring(server, work) {
  const times = [];
  const state = { isOver: false };
  const insert = async () => {
    while (!state.isOver) {
      const began = performance.now();
      await server.rows(`insert into now values (${Date.now() + insertedRows++}, 1)`);
      times.push(performance.now() - began);
      await pause(INSERT_PAUSE_MS);
    }
  };
  await Promise.all([insert(), work().finally(() => (state.isOver = true))]);
  return times;
}
