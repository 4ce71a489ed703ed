#!/usr/bin/env node
// npm run bench:restore -- <folder of another build>
//
// Restores the same dumps with this build and another, in alternating runs: docs/performance.md.
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { DB, OwnServer } from './own-server.mjs';

/** Tables, and rows per table, of taosdemo's meters. */
const CASES = { large: [100, 20_000], small: [50_000, 20] };

const HELP = `Compares the speed of taosdump -i, with its server, between this build and another.

  npm run bench:restore -- ../tdnode-0.1.0

  --only large   some of: ${Object.keys(CASES).join(', ')}
  --scale 0.1    fewer tables, to try it out
  --runs 3       restores per build
  --port 7030    the servers use this port and the 200 after it

The other build writes the dumps. CPU times need Linux.`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: Object.keys(CASES).join(',') },
    scale: { type: 'string', default: '1' },
    runs: { type: 'string', default: '3' },
    port: { type: 'string', default: '7030' },
    help: { type: 'boolean', short: 'h' },
  },
});
if (values.help === true || positionals.length !== 1) {
  console.log(HELP);
  process.exit(values.help === true ? 0 : 2);
}

const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-bench-'));
const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1];

/** CPU seconds of the child processes that have ended. */
function childrenCpu() {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/** A build, with its server and tools. */
class Build extends OwnServer {
  tool(name, ...words) {
    const program = path.join(this.root, `packages/${name}/bin/${name}.mjs`);
    const all = [program, '-h', 'localhost', '-P', String(this.port), ...words.map(String)];
    return promisify(execFile)(process.execPath, all, { cwd: folder });
  }

  /** Seconds of one restore into an empty server. */
  async restore(dump) {
    await this.sql(`drop database if exists ${DB}`);
    const state = path.join(folder, 'state');
    rmSync(state, { force: true });
    const [start, tool, server] = [performance.now(), childrenCpu(), this.server.cpuMs];
    await this.tool('taosdump', '-i', dump, '--state', state);
    const wall = (performance.now() - start) / 1000;
    const cpu = { tool: childrenCpu() - tool, server: (this.server.cpuMs - server) / 1000 };
    return { wall, ...cpu, cpu: cpu.tool + cpu.server };
  }
}

async function measure(name, builds) {
  if (!Object.hasOwn(CASES, name)) throw new Error(`--only: there is no ${name}`);
  const [tables, rows] = [Math.ceil(CASES[name][0] * Number(values.scale)), CASES[name][1]];
  const [current, other] = builds;
  await other.tool('taosdemo', '-d', DB, '-t', tables, '-n', rows, '-y');
  await other.tool('taosdump', '-o', name, DB);
  const runs = builds.map(() => []);
  for (let run = 0; run < Number(values.runs); run++)
    for (const [i, build] of builds.entries()) runs[i].push(await build.restore(name));
  await current.tool('taosdump', '-i', name, '--verify');
  console.log(`${name}: ${tables} tables of ${rows} rows; median seconds, this build / the other`);
  for (const key of ['wall', 'cpu', 'tool', 'server']) {
    const [now, before] = runs.map((list) => median(list.map((run) => run[key])));
    const ratio = (before / now).toFixed(1);
    console.log(
      `  ${key.padEnd(8)}${now.toFixed(2)} / ${before.toFixed(2)}  ${ratio} times as fast`,
    );
  }
}

const roots = [path.join(import.meta.dirname, '../..'), positionals[0]];
const builds = roots.map(
  (root, i) => new Build(root, path.join(folder, String(i)), Number(values.port) + 100 * i),
);
try {
  for (const build of builds) await build.connect();
  for (const name of values.only.split(',')) await measure(name, builds);
} finally {
  for (const build of builds) await build.stop();
  rmSync(folder, { recursive: true });
}
