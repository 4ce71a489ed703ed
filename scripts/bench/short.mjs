// The part `short` of `npm run bench`: short requests, one at a time, to new servers and the floor.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { median } from './measures.mjs';
import { DB, programIn, startServer } from './own-server.mjs';
import { Server } from './server.mjs';

const DEVICES = 500;
const SITES = 50;
const MINUTE = 60_000;
/** Six hours, with a row every 10 s. */
const ROWS = 2160;
const START = (Math.floor(Date.now() / MINUTE) - 24 * 60) * MINUTE;
const ROUNDS = 4000;

const device = (round) => `${DB}.d${(round * 37) % DEVICES}`;
function byMinute(source, round) {
  const from = START + ((round * 7) % 300) * MINUTE;
  return `select avg(a), max(b) from ${source} ts >= ${from} and ts < ${from + 60 * MINUTE} interval(1m)`;
}

const REQUESTS = [
  { name: 'last row of a device', rows: 1, sql: (i) => `select last_row(*) from ${device(i)}` },
  { name: 'a device by minute', rows: 60, sql: (i) => byMinute(`${device(i + 99)} where`, i) },
  {
    name: 'a site by minute',
    rows: 60,
    sql: (i) => byMinute(`${DB}.m where site = ${i % SITES} and`, i),
  },
  {
    name: 'insert of one row',
    rows: 1,
    sql: (i) => `insert into ${device(i + 7)} values (${START + 360 * MINUTE + i}, 0.5, 1, 2)`,
  },
];

async function fill(own) {
  await own.sql(`create database ${DB}`);
  await own.sql(`create table ${DB}.m (ts timestamp, a float, b int, c int) tags (site int)`);
  for (let d = 0; d < DEVICES; d++) {
    let sql = `insert into ${DB}.d${d} using ${DB}.m tags (${d % SITES}) values `;
    for (let r = 0; r < ROWS; r++)
      sql += `(${START + r * 10_000},${((r + d) % 400) / 8},${r % 89},${d})`;
    await own.sql(sql);
  }
}

/** Sends each request to all servers, starting with another one in each round. */
async function measure(targets, rounds, showProgress) {
  const runs = targets.map((one) => ({
    ...one,
    cpuMs: one.server.cpuMs,
    ms: REQUESTS.map(() => []),
  }));
  for (let round = 0; round < rounds; round++) {
    if (round % 100 === 0) showProgress(`short: round ${round} of ${rounds}`);
    for (const [kind, { sql, rows }] of REQUESTS.entries())
      for (let i = 0; i < runs.length; i++) {
        const { name, server, ms } = runs[(round + i) % runs.length];
        const body = sql(round);
        const from = performance.now();
        const found = await server.sql(body);
        ms[kind].push(performance.now() - from);
        if (name !== 'floor' && found !== rows)
          throw new Error(`${name}: ${found} rows instead of ${rows} for ${body}`);
      }
  }
  showProgress('');
  const print = (title, cell) =>
    console.log(`  ${title.padEnd(36)}${runs.map((one) => cell(one).padStart(12)).join('')}`);
  print('median ms', ({ name }) => name);
  for (const [kind, { name }] of REQUESTS.entries()) {
    print(`${name}, first 100`, ({ ms }) => median(ms[kind].slice(0, 100)).toFixed(2));
    print(`${name}, last 500`, ({ ms }) => median(ms[kind].slice(-500)).toFixed(2));
  }
  print('CPU ms per request', ({ server, cpuMs }) =>
    ((server.cpuMs - cpuMs) / rounds / REQUESTS.length).toFixed(2),
  );
}

/** `baseline` is the folder of another build. */
export async function run({ scale, port, baseline, showProgress }) {
  console.log('short: one request at a time, to servers that have just started');
  const owns = [await startServer({ port })];
  if (baseline !== '') owns.push(await startServer({ port, program: programIn(baseline) }));
  const floorPort = owns[0].port + 1;
  const floor = fork(path.join(import.meta.dirname, 'floor.mjs'), [floorPort]);
  try {
    await once(floor, 'message', { signal: AbortSignal.timeout(60_000) });
    for (const own of owns) await fill(own);
    const targets = [
      ...owns.map((server, i) => ({ name: i === 0 ? 'this build' : 'baseline', server })),
      { name: 'floor', server: new Server(`taos=http://127.0.0.1:${floorPort}`, { db: DB }) },
    ];
    await measure(targets, Math.ceil(ROUNDS * scale), showProgress);
    for (const { server } of targets) await server.close();
  } finally {
    floor.kill();
  }
}
