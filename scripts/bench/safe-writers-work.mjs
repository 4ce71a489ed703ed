// The work that safe-writers.mjs gives to each writer. A function gets an empty database, prepares
// what it needs, and returns the seconds that the writer took.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { connect } from 'tdnode';
import { secondsOf } from './measures.mjs';
import { DB } from './own-server.mjs';
import { concurrently } from './writes.mjs';

const DEVICES = 100;
const NORMAL_TABLES = 200;
/** The packet identifiers of one mosquitto_pub must not wrap around. */
const MESSAGES = 50_000;
const FIRST_MS = Date.UTC(2024, 0, 1);
const POLL_MS = 20;
const WINDOW_SECONDS = 2;
const SCHEMA = '(ts timestamp, v int, f double) tags (g int)';

const range = (length) => Array.from({ length }, (_, i) => i);
/** The rows of each device, a second apart. */
const lengthOf = ({ scale }) => Math.ceil(4000 * scale);
const valuesOf = (row) => [FIRST_MS + row * 1000, row % 1000, (row % 977) / 10];

async function fill(site) {
  const tuples = range(lengthOf(site)).map((row) => `(${valuesOf(row).join()})`);
  await site.server.rows(`create table m ${SCHEMA}`);
  await concurrently(range(DEVICES), (g) =>
    site.server.rows(`insert into d${g} using m tags (${g}) values ${tuples.join('')}`),
  );
}

async function countOf(server, source) {
  const [[count] = [0]] = await server.rows(`select count(*) from ${source}`);
  return count;
}

async function requireAllRows(site, table) {
  assert.equal(await countOf(site.server, table), DEVICES * lengthOf(site));
}

async function until(isReached) {
  while (!(await isReached())) await pause(POLL_MS);
}

/** Runs one of the build's programs against the server. */
function tool({ root, server, folder }, name, words) {
  const [host, port] = server.dnode.endpoint.split(':');
  const program = path.join(root, `packages/${name}/bin/${name}.mjs`);
  const address = ['-h', host, name === 'taosdemo' ? '--port' : '-P', port];
  const all = [program, ...address, ...words].map(String);
  return promisify(execFile)(process.execPath, all, { cwd: folder });
}

async function importFile(site) {
  const file = path.join(site.folder, 'rows.csv');
  if (!existsSync(file)) {
    const lines = range(lengthOf(site)).flatMap((row) =>
      range(DEVICES).map((g) => `${valuesOf(row).join()},${g}\n`),
    );
    writeFileSync(file, `ts,v,f,g\n${lines.join('')}`);
  }
  await site.server.rows(`create table m ${SCHEMA}`);
  const sql = `insert into ${DB}.m file '${file}'`;
  const seconds = await secondsOf(() => tool(site, 'taos', ['--strict', '-s', sql]));
  await requireAllRows(site, 'm');
  return seconds;
}

async function insertSelect(site) {
  await fill(site);
  await site.server.rows(`create table copy ${SCHEMA}`);
  const sql = `insert into copy (tbname, ts, v, f, g) select concat('c', tbname), ts, v, f, g from m`;
  const seconds = await secondsOf(() => site.server.rows(sql));
  await requireAllRows(site, 'copy');
  return seconds;
}

/** Dumps what `prepare` stores, once, and restores it into the existing database. */
async function restore(site, name, prepare) {
  const dump = path.join(site.folder, name);
  if (!existsSync(dump)) {
    await prepare(site);
    await tool(site, 'taosdump', ['-o', dump, '-D', DB]);
    await site.server.recreate(site.options);
  }
  return secondsOf(() => tool(site, 'taosdump', ['-i', dump]));
}

function fillNormalTables({ server, scale }) {
  return concurrently(range(Math.ceil(NORMAL_TABLES * scale)), async (table) => {
    await server.rows(`create table n${table} (ts timestamp, v int, f double)`);
    await server.rows(`insert into n${table} values (${valuesOf(table).join()})`);
  });
}

/** With taosdemo's default of 10,000 rows per table. */
function taosdemo(site) {
  const tables = Math.ceil(DEVICES * site.scale);
  return secondsOf(() => tool(site, 'taosdemo', ['-d', DB, '-D', 0, '-t', tables, '-y']));
}

async function nodeWriter(site) {
  await site.server.rows(`create table m ${SCHEMA}`);
  await using db = await connect(`http://${site.server.dnode.endpoint}`, { database: DB });
  const seconds = await secondsOf(async () => {
    await using writer = await db.writer('m');
    for (const row of range(lengthOf(site))) {
      const [ts, v, f] = valuesOf(row);
      for (let g = 0; g < DEVICES; g++) await writer.write({ tbname: `d${g}`, ts, v, f, g });
    }
  });
  await requireAllRows(site, 'm');
  return seconds;
}

/** The time from the pipe's first sign of life until it has sent the history. */
async function pipe(site) {
  const { server, centre, options } = site;
  const hasPipe = async (condition) =>
    (await countOf(server, `information_schema.ins_pipes where ${condition}`)) > 0;
  await fill(site);
  await centre.recreate(options);
  await server.sql(`create pipe p from database ${DB} to centre`);
  await until(() => hasPipe("status <> 'waiting'"));
  const seconds = await secondsOf(() =>
    until(() => hasPipe(`\`rows\` >= ${DEVICES * lengthOf(site)}`)),
  );
  await server.sql('drop pipe p');
  return seconds;
}

/** Messages that are queued at the broker, which is when a source sets the pace. */
async function source({ server, folder, scale, brokerPort }) {
  const total = Math.min(MESSAGES, Math.ceil(MESSAGES * scale));
  const config = path.join(folder, 'mosquitto.conf');
  const settings = [`listener ${brokerPort} 127.0.0.1`, 'allow_anonymous true'];
  writeFileSync(config, [...settings, `max_queued_messages ${total}`, ''].join('\n'));
  const broker = spawn('mosquitto', ['-c', config], { stdio: 'ignore' });
  const state = async () => (await server.query('show sources'))[0];
  await once(broker, 'spawn');
  try {
    await server.rows(`create source s from broker topic 'm/{device}' into m time ts as ms`);
    await until(async () => (await state()).status === 'running');
    await server.rows('pause source s');
    const words = ['-h', '127.0.0.1', '-p', String(brokerPort), '-q', '1', '-t', 'm/d', '-l'];
    const publishing = promisify(execFile)('mosquitto_pub', words);
    const lines = range(total).map((row) => `{"ts":${FIRST_MS + row},"v":${row % 1000}}\n`);
    publishing.child.stdin.end(lines.join(''));
    await publishing;
    await server.rows('resume source s');
    await until(async () => (await state()).status !== 'waiting');
    const seconds = await secondsOf(() => until(async () => (await state()).messages >= total));
    await server.rows('drop source s');
    return seconds;
  } finally {
    broker.kill();
    await once(broker, 'exit');
  }
}

async function correct(site, sql) {
  await fill(site);
  return secondsOf(() => site.server.rows(sql));
}

async function undo(site, sql) {
  await correct(site, sql);
  return secondsOf(() => site.server.rows('undo last'));
}

/** The time from a continuous query's first result to its last. */
async function history(site, statement, findResults) {
  const { server } = site;
  const windows = DEVICES * Math.ceil(lengthOf(site) / WINDOW_SECONDS);
  await fill(site);
  await server.rows(statement);
  const results = await findResults(server);
  await until(async () => (await countOf(server, results)) > 0);
  return secondsOf(() => until(async () => (await countOf(server, results)) >= windows));
}

async function findStates(server) {
  const [[table]] = await server.rows('select target_stb from information_schema.ins_tsmas');
  return `\`${table}\``;
}

const UPDATE = 'update m set f = f + 1 where v < 500';
const DELETE = 'delete from m where v < 500';
const STREAM = `create stream s fill_history 1 into results as
  select _wstart, avg(f) from m partition by tbname interval(${WINDOW_SECONDS}s)`;
const ROLLUP = `create tsma r on m function(avg(f)) interval(${WINDOW_SECONDS}s)`;

export const writers = {
  import: importFile,
  'insert-select': insertSelect,
  restore: (site) => restore(site, 'rows', fill),
  'restore-tables': (site) => restore(site, 'tables', fillNormalTables),
  taosdemo,
  'node-writer': nodeWriter,
  pipe,
  source,
  update: (site) => correct(site, UPDATE),
  delete: (site) => correct(site, DELETE),
  'undo-update': (site) => undo(site, UPDATE),
  'undo-delete': (site) => undo(site, DELETE),
  stream: (site) => history(site, STREAM, () => 'results'),
  rollup: (site) => history(site, ROLLUP, findStates),
};
