// Measures PostgreSQL's protocol against REST and against a real PostgreSQL, both started here.
// Usage: npm run bench -- postgres [--rounds 5000] [--runs 7]
import { execFile } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import pg from 'pg';
import { readFlags } from './flags.mjs';
import { median, memoryOf } from './measures.mjs';
import { POSTGRES_BIN, startPostgres } from './own-postgres.mjs';
import { DB, startServer } from './own-server.mjs';

const flags = readFlags({ port: 0, rounds: 5000, runs: 7 });
const DEVICES = 200;
/** For each device, 10 s apart. */
const ROWS = 5000;
const MINUTE = 60_000;
const START = (Math.floor(Date.now() / MINUTE) - 24 * 60) * MINUTE;
const COLUMNS = 'ts, amps, volts, phase, site';
const ALL = `select ${COLUMNS} from m`;

const own = await startServer({
  port: flags.port,
  hasPostgres: true,
  settings: { timezone: 'UTC' },
});
/** A spare port of the server's block. */
const referencePort = own.port + 3;
const urls = {
  TDnode: `${own.postgresUrl}/${DB}`,
  PostgreSQL: `postgresql://root:taosdata@127.0.0.1:${referencePort}/postgres`,
};
const iso = (ms) => new Date(ms).toISOString();
const hourOf = (round) => [0, 60].map((m) => iso(START + (((round * 7) % 700) + m) * MINUTE));

const SHORT = [
  {
    name: 'last row',
    rows: 1,
    text: 'select last_row(*) from m where device = $1',
    values: (round) => [round % DEVICES],
  },
  {
    name: 'an hour by minute',
    rows: 60,
    text: 'select _wstart, avg(amps), max(volts) from m where device = $1 and ts >= $2 and ts < $3 interval(1m)',
    values: (round) => [round % DEVICES, ...hourOf(round)],
  },
  {
    name: "an hour's rows",
    rows: 360,
    text: 'select * from d7 where ts >= $1 and ts < $2',
    values: hourOf,
  },
];

/** Runs `use` with a client that leaves times as text, as REST's client does. */
async function withClient(connectionString, use) {
  const client = new pg.Client({ connectionString });
  client.setTypeParser(pg.types.builtins.TIMESTAMPTZ, (text) => text);
  await client.connect();
  try {
    return await use(client);
  } finally {
    await client.end();
  }
}

async function fill(postgres) {
  await own.sql(`create database ${DB}`);
  await own.sql(
    `create table ${DB}.m (ts timestamp, amps float, volts int, phase double) tags (device int, site binary(16))`,
  );
  await postgres.query(
    'create table m (ts timestamptz, amps real, volts int, phase float8, site varchar(16))',
  );
  for (let d = 0; d < DEVICES; d++) {
    const site = `'site-${d % 20}'`;
    const rows = Array.from(
      { length: ROWS },
      (_, r) =>
        `'${iso(START + r * 10_000 + d)}',${((r + d) % 400) / 10},${200 + (r % 41)},${Math.sin(r + d)}`,
    );
    await own.sql(
      `insert into ${DB}.d${d} using ${DB}.m tags (${d}, ${site}) values (${rows.join(')(')})`,
    );
    await postgres.query(`insert into m values ${rows.map((row) => `(${row},${site})`).join()}`);
  }
  await own.sql(`flush database ${DB}`);
  await postgres.query('vacuum analyze m');
}

/** Prints the median times of two ways to read `rows` rows, which take turns to go first. */
async function compare(name, rows, rounds, ways) {
  const runs = Object.entries(ways).map(([way, read]) => ({ way, read, ms: [] }));
  for (let round = 0; round < rounds; round++)
    for (const { way, read, ms } of round % 2 === 0 ? runs : runs.toReversed()) {
      const from = performance.now();
      const found = await read(round);
      ms.push(performance.now() - from);
      if (found !== rows) throw new Error(`${name}, ${way}: ${found} rows instead of ${rows}`);
    }
  const medians = runs.map(({ ms }) => median(ms));
  const times = runs.map(({ way }, i) => `${way} ${Number(medians[i].toPrecision(3))} ms`);
  console.log(`  ${name}: ${times.join(', ')}, ratio ${(medians[0] / medians[1]).toFixed(2)}`);
}

async function shortQueries(client) {
  console.log('One device:');
  for (const { name, rows, text, values } of SHORT)
    await compare(name, rows, flags.rounds, {
      prepared: async (round) =>
        (await client.query({ name, text, values: values(round), rowMode: 'array' })).rows.length,
      async REST(round) {
        const literals = values(round).map((value) =>
          typeof value === 'string' ? `'${value}'` : value,
        );
        return (await own.rows(text.replaceAll(/\$(\d)/g, (_, n) => literals[n - 1]))).length;
      },
    });
}

/** Counts rows without keeping them. */
function stream(client, text) {
  return new Promise((resolve, reject) => {
    let rows = 0;
    client
      .query(new pg.Query({ text, rowMode: 'array' }))
      .on('row', () => rows++)
      .on('end', () => resolve(rows))
      .on('error', reject);
  });
}

async function psql(url, sql) {
  const words = [url, '-XAt', '-o', '/dev/null', '-c', sql, '-c', '\\echo :ROW_COUNT'];
  return Number((await promisify(execFile)(`${POSTGRES_BIN}/psql`, words)).stdout);
}

async function allRows() {
  console.log(`${DEVICES * ROWS} rows:`);
  const readers = {
    'node-postgres': (url) => withClient(url, (client) => stream(client, ALL)),
    psql: (url) => psql(url, ALL),
  };
  for (const [name, read] of Object.entries(readers))
    await compare(name, DEVICES * ROWS, flags.runs, {
      TDnode: () => read(urls.TDnode),
      PostgreSQL: () => read(urls.PostgreSQL),
    });
}

/** Prints the server's peak memory while a client waits three seconds and then reads. */
async function memory(client) {
  const residentMb = () => memoryOf(own.pid).residentMib;
  console.log('Resident memory with a client that stalls:');
  for (const copies of [1, 5]) {
    const samples = [residentMb()];
    const sampling = setInterval(() => samples.push(residentMb()), 20).unref();
    const socket = client.connection.stream.pause();
    const [rows] = await Promise.all([
      stream(client, Array(copies).fill(ALL).join(' union all ')),
      pause(3000).then(() => socket.resume()),
    ]);
    clearInterval(sampling);
    console.log(`  ${rows} rows: ${samples[0]} MB before, at most ${Math.max(...samples)} MB`);
  }
}

const stopPostgres = await startPostgres(referencePort);
try {
  await withClient(urls.PostgreSQL, fill);
  await withClient(urls.TDnode, shortQueries);
  await withClient(urls.TDnode, memory);
  await allRows();
} finally {
  await stopPostgres();
}
