// Compares the writer of `connect()` with taosdemo. They take turns on one server, and write the same kind of rows.
//
//   npm run bench -- writer [--tables 1000] [--rows 5000] [--turns 3] [--interlace <rows per table in turn>]
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { connect, start } from 'tdnode';
import { readFlags } from './flags.mjs';
import { median } from './measures.mjs';

const TAOSDEMO = path.resolve(import.meta.dirname, '../../packages/taosdemo/bin/taosdemo.mjs');
const FIRST_MS = 1_500_000_000_000;

const flags = readFlags({ tables: 1000, rows: 5000, turns: 3, interlace: 0 });
const { tables, rows } = flags;
const interlace = flags.interlace || rows;

/** Creates the database anew, and writes `count` rows per table. Returns the report. */
async function taosdemo(server, count) {
  const [host, port] = server.dnodes[0].endpoint.split(':');
  const words = ['-h', host, '-p', port, '-c', server.dir, '-t', tables, '-n', count, '-y'];
  if (flags.interlace > 0) words.push('-B', interlace);
  const run = promisify(execFile)(process.execPath, [TAOSDEMO, ...words.map(String)], {
    cwd: server.dir,
  });
  return (await run).stdout;
}

/** The rate that taosdemo reports, which leaves out its start and the creation of tables. */
async function rateOfTaosdemo(server) {
  return Number(/ ([\d.]+) records\/second/u.exec(await taosdemo(server, rows))[1]);
}

/** Makes an object for each row, and awaits each write. */
async function rateOfWriter(server, db) {
  await taosdemo(server, 0);
  const names = Array.from({ length: tables }, (_, table) => `d${table}`);
  const startMs = performance.now();
  const writer = await db.writer('test.meters');
  for (let first = 0; first < rows; first += interlace)
    for (const tbname of names)
      for (let row = first; row < Math.min(rows, first + interlace); row++)
        await writer.write({
          tbname,
          ts: FIRST_MS + row,
          current: Math.floor(800 + Math.random() * 400) / 100,
          voltage: Math.floor(215 + Math.random() * 10),
          phase: Math.floor(Math.random() * 1000) / 1000,
        });
  await writer.close();
  return (tables * rows * 1000) / (performance.now() - startMs);
}

const server = await start();
try {
  const db = await connect(server.url, { bigintAsNumber: true });
  const rates = { taosdemo: [], writer: [] };
  for (let turn = 0; turn < flags.turns; turn++)
    for (const [name, measure] of Object.entries({
      taosdemo: rateOfTaosdemo,
      writer: rateOfWriter,
    })) {
      const rate = await measure(server, db);
      const [{ stored }] = await db.query('select count(*) as stored from test.meters');
      if (stored !== tables * rows)
        throw new Error(`${name} stored ${Number(stored)} of ${tables * rows} rows`);
      rates[name].push(rate);
      console.log(`${name.padEnd(8)} ${Math.round(rate / 1000)} k rows/s`);
    }
  console.log(
    `writer / taosdemo, by medians: ${(median(rates.writer) / median(rates.taosdemo)).toFixed(2)}`,
  );
  await db.close();
} finally {
  await server.stop();
}
