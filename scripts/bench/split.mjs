#!/usr/bin/env node
// npm run bench -- split
//
// What splits cost in CPU time, disk space and bytes written: docs/reference/performance.md. Linux only.
import { readFileSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { readFlags } from './flags.mjs';
import { Fleet, shapes } from './fleet-data.mjs';
import { DB, startServer, stopServers } from './own-server.mjs';
import { concurrently } from './writes.mjs';

/** The load goes on for `after` seconds once it is split, and gives up at `limit` seconds. */
const flags = readFlags({ after: 5, limit: 150, port: 0 });

const MAX_CPU_RATIO = 1.2;
const MAX_WRITTEN_RATIO = 1.3;
const MIB = 2 ** 20;
/** From docs/operate/sizing.md, with the default `cache` and `blocks`. */
const SIZING = { factor: 2, walBytesPerVnode: 96 * MIB };
const RAW_ROW_BYTES = 48;
const SAMPLE_MS = 50;
const POLL_MS = 500;
/** Longer than the mnode's pause between the steps of a split's cleanup. */
const QUIET_MS = 3000;

const fleet = new Fleet({ ...shapes.dense, ticks: Infinity }, 1);
const mib = (bytes) => `${Math.round(bytes / MIB)} MiB`;

/** The bytes of the files below a folder whose names have this ending. */
function bytesBelow(folder, ending) {
  let bytes = 0;
  try {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const name = path.join(folder, entry.name);
      if (entry.isDirectory()) bytes += bytesBelow(name, ending);
      else if (name.endsWith(ending)) bytes += statSync(name, { throwIfNoEntry: false })?.size ?? 0;
    }
  } catch (error) {
    // The folder of a new vnode is renamed when it is complete.
    if (error.code !== 'ENOENT') throw error;
  }
  return bytes;
}

const diskBytes = (taosd, ending = '') => bytesBelow(path.join(taosd.dnode.dir, 'data'), ending);
const segmentBytes = (taosd) => diskBytes(taosd, '.seg');
const vgroupCount = async (taosd) => (await taosd.query('show vgroups')).length;

/** All that the server has written, to files and sockets. */
function writtenBytes({ pid }) {
  return Number(/wchar: (\d+)/u.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))[1]);
}

/** Runs `work`, and returns the CPU time, the bytes written and the peak of disk use. */
async function costOf(taosd, work) {
  const before = { cpuMs: taosd.cpuMs, written: writtenBytes(taosd) };
  let peak = 0;
  const timer = setInterval(() => (peak = Math.max(peak, diskBytes(taosd))), SAMPLE_MS);
  await work().finally(() => clearInterval(timer));
  return { cpuMs: taosd.cpuMs - before.cpuMs, written: writtenBytes(taosd) - before.written, peak };
}

/** Ends the grace of splits, and waits until the moved tables are gone and the files rest. */
async function settle(taosd) {
  await taosd.rows(`flush database ${DB}`);
  await taosd.rows('alter cluster splitGrace 0');
  const usage = `select * from information_schema.ins_stable_disk_usage where db_name = '${DB}'`;
  const isLeftOver = (row) => row.type === 'DROPPED_TABLES' && Number(row.disk_bytes) > 0;
  for (;;) {
    const before = segmentBytes(taosd);
    await pause(QUIET_MS);
    if (segmentBytes(taosd) === before && !(await taosd.query(usage)).some(isLeftOver)) return;
  }
}

async function startWithTables(options) {
  const taosd = await startServer({ port: flags.port });
  await taosd.recreate(options);
  for (const sql of fleet.createStatements()) await taosd.rows(sql);
  return taosd;
}

/** Inserts until `isOver(rows)`, and returns the number of rows. */
async function load(taosd, isOver) {
  let rows = 0;
  function* statements() {
    for (const insert of fleet.inserts()) {
      if (isOver(rows)) return;
      rows += insert.rows;
      yield insert.sql;
    }
  }
  await concurrently(statements(), (sql) => taosd.rows(sql));
  return rows;
}

/** Returns by how much `rowsSoFar` has grown while the split ran. */
async function untilSplit(taosd, rowsSoFar) {
  let before = 0;
  for (const end = Date.now() + flags.limit * 1000; Date.now() < end; await pause(POLL_MS)) {
    const [job] = await taosd.query('show jobs');
    if (job === undefined) before = rowsSoFar();
    if (job?.state === 'failed') throw new Error(job.message);
    if (job?.state === 'done') return rowsSoFar() - before;
  }
  throw new Error(`the database was not split within ${flags.limit} s; that needs two cores`);
}

async function loadUntilSplit(taosd) {
  const state = { isOver: false, rows: 0 };
  const watching = untilSplit(taosd, () => state.rows)
    .then((rows) => pause(flags.after * 1000, rows))
    .finally(() => (state.isOver = true));
  const loading = load(taosd, (rows) => {
    state.rows = rows;
    return state.isOver;
  });
  const [rows, rowsInSplit] = await Promise.all([loading, watching]);
  return { rows, rowsInSplit };
}

async function expectCount(taosd, expected) {
  const [[count]] = await taosd.rows('select count(*) from m');
  if (count !== expected) throw new Error(`${count} rows are stored instead of ${expected}`);
}

function report(text, ratio, limit) {
  const verdict = ratio <= limit ? 'within' : 'OVER';
  console.log(`${text}: ${ratio.toFixed(2)} times, ${verdict} the limit of ${limit}`);
  if (ratio > limit) process.exitCode = 1;
}

function reportPeak(name, peak, { bytes, vgroups, rowsInSplit = 0 }) {
  const walBytes = SIZING.walBytesPerVnode * vgroups + RAW_ROW_BYTES * rowsInSplit;
  const planned = SIZING.factor * bytes + walBytes;
  report(`${name}, disk: peak ${mib(peak)}, sizing guide ${mib(planned)}`, peak / planned, 1);
}

/** The CPU time of the merges that a load leaves for later. They depend much on where it stops. */
async function pendingMergeMs(taosd) {
  return (await costOf(taosd, () => taosd.rows(`compact database ${DB}`))).cpuMs;
}

async function measureDefaults() {
  const taosd = await startWithTables('');
  let loaded;
  const { cpuMs, peak } = await costOf(taosd, async () => {
    loaded = await loadUntilSplit(taosd);
    await settle(taosd);
  });
  const { rows, rowsInSplit } = loaded;
  await expectCount(taosd, rows);
  const [bytes, vgroups] = [segmentBytes(taosd), await vgroupCount(taosd)];
  console.log(
    `${rows} rows, ${mib(bytes)}, split into ${vgroups} vgroups during ${rowsInSplit} of them`,
  );
  reportPeak('load', peak, { bytes, vgroups, rowsInSplit });
  const mergedMs = cpuMs + (await pendingMergeMs(taosd));
  await stopServers();
  return { rows, vgroups, cpuMs, mergedMs };
}

async function measureWithoutSplit(taosd, defaults) {
  const { cpuMs } = await costOf(taosd, async () => {
    await load(taosd, (rows) => rows >= defaults.rows);
    await settle(taosd);
  });
  reportCpu('load', defaults.cpuMs, cpuMs);
  reportCpu('load and pending merges', defaults.mergedMs, cpuMs + (await pendingMergeMs(taosd)));
}

function reportCpu(name, splitMs, plainMs) {
  const times = `${splitMs / 1000} s with the split, ${plainMs / 1000} s without`;
  report(`${name}, CPU: ${times}`, splitMs / plainMs, MAX_CPU_RATIO);
}

async function measureSplitIntoFour(taosd, { rows, vgroups }) {
  const bytes = segmentBytes(taosd);
  const { written, peak } = await costOf(taosd, async () => {
    await taosd.rows(`alter database ${DB} vgroups ${4 * vgroups}`);
    await settle(taosd);
  });
  await expectCount(taosd, rows);
  const name = 'each vgroup into four';
  report(`${name}, written: ${mib(written)} for ${mib(bytes)}`, written / bytes, MAX_WRITTEN_RATIO);
  reportPeak(name, peak, { bytes, vgroups });
}

try {
  const defaults = await measureDefaults();
  const taosd = await startWithTables(`vgroups ${defaults.vgroups}`);
  await measureWithoutSplit(taosd, defaults);
  await measureSplitIntoFour(taosd, defaults);
} finally {
  await stopServers();
}
