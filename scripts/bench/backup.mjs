#!/usr/bin/env node
// npm run bench -- backup
//
// Backup and restore beside `cp -r` and `sync`, and the longest wait of a statement during a split: docs/reference/performance.md.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { readFlags } from './flags.mjs';
import { Fleet, shapes } from './fleet-data.mjs';
import { medians, secondsOf } from './measures.mjs';
import { DB, startServer, stopServers } from './own-server.mjs';
import { concurrently } from './writes.mjs';

const flags = readFlags({ rows: 200_000_000, runs: 3, port: 0 });

const { dense } = shapes;
const fleet = new Fleet({ ...dense, ticks: Math.ceil(flags.rows / dense.devices) }, 1);
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-bench-'));
const [target, copy] = ['target', 'copy'].map((name) => path.join(folder, name));
mkdirSync(target);
const taosd = await startServer({
  port: flags.port,
  settings: { backupTarget: `file://${target}` },
});
const rows = (sql) => taosd.rows(sql);

async function expectCount(db, expected) {
  const [[count]] = await rows(`select count(*) from ${db}.m`);
  if (count !== expected) throw new Error(`${db} has ${count} rows instead of ${expected}`);
}

async function load() {
  await taosd.recreate();
  for (const sql of fleet.createStatements()) await rows(sql);
  let written = 0;
  await concurrently(fleet.inserts(), async (insert) => {
    await rows(insert.sql);
    written += insert.rows;
    if (written % 10_000_000 < insert.rows) console.error(`${written} of ${fleet.rows} rows`);
  });
  await rows(`compact database ${DB}`);
}

/** The seconds of a restore without its digest, and of the digest, which the job's message shows. */
async function timedRestore() {
  const times = { restore: 0, digest: 0 };
  let last = performance.now();
  const [[id]] = await rows(`restore database ${DB} as restored async`);
  for (let state = 'waiting'; state !== 'done';) {
    await pause(20);
    const [job] = await taosd.query(`show jobs ${id}`);
    state = job.state;
    if (state === 'failed') throw new Error(job.message);
    const now = performance.now();
    times[job.message.startsWith('checking') ? 'digest' : 'restore'] += (now - last) / 1000;
    last = now;
  }
  return times;
}

/** Seconds of a copy, of a backup to an empty target, and of a restore. */
async function copyOnce() {
  for (const old of [copy, target]) rmSync(old, { recursive: true, force: true });
  mkdirSync(target);
  execFileSync('sync');
  const cp = await secondsOf(() => {
    execFileSync('cp', ['-r', '--reflink=never', path.join(taosd.dnode.dir, 'data/vnode'), copy]);
    execFileSync('sync');
  });
  const backup = await secondsOf(() => rows(`backup database ${DB}`));
  const { restore, digest } = await timedRestore();
  await expectCount('restored', fleet.rows);
  await rows('drop database restored');
  await rows('purge dropped');
  return { cp, backup, restore, digest };
}

async function measureCopies() {
  const runs = [];
  for (let run = 0; run < flags.runs; run++) runs.push(await copyOnce());
  const { cp, ...others } = medians(runs);
  console.log(`cp -r and sync: ${cp.toFixed(2)} s`);
  for (const [name, seconds] of Object.entries(others))
    console.log(`${name}: ${seconds.toFixed(2)} s, ${(seconds / cp).toFixed(1)} times that`);
  await rows(`backup database ${DB}`);
  const { bytes, sent_bytes: sent } = (await taosd.query('show backups')).at(-1);
  console.log(
    `unchanged: ${sent} of ${bytes} bytes sent again, ${((100 * Number(sent)) / Number(bytes)).toFixed(3)} %`,
  );
}

/** One client writes a row to every device and another reads one, until a second after the split. A failed statement ends the run. */
async function measureSplit() {
  const state = { isOver: false, ticks: fleet.ticks };
  const longest = async (statement) => {
    let most = 0;
    while (!state.isOver) most = Math.max(most, await secondsOf(() => rows(statement())));
    return most.toFixed(2);
  };
  const insert = () => {
    const row = `(ts, c1) values (${fleet.timeOf(state.ticks++)}, 1)`;
    return `insert into ${Array.from({ length: fleet.devices }, (_, i) => `d${i} ${row}`).join(' ')}`;
  };
  const split = async () => {
    const [{ vgId }] = await taosd.query('show vgroups');
    const took = await secondsOf(() => rows(`split vgroup ${vgId}`));
    await pause(1000);
    state.isOver = true;
    return took.toFixed(2);
  };
  const [took, write, read] = await Promise.all([
    split(),
    longest(insert),
    longest(() => 'select last_row(ts) from d1'),
  ]);
  await expectCount(DB, state.ticks * fleet.devices);
  console.log(`split: ${took} s; longest insert ${write} s, longest query ${read} s`);
}

try {
  await load();
  console.log(`${fleet.rows} rows; median of ${flags.runs} runs`);
  await measureCopies();
  await measureSplit();
} finally {
  await stopServers();
  rmSync(folder, { recursive: true });
}
