/** PostgreSQL's clients, unmodified, and the examples of their pages. `.ci/run full` installs them. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { until, sql, WITH_POSTGRES } from '@tdnode/testkit';
import { Client } from 'pg';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { startTaosd, type Taosd } from '../test/harness.ts';
import { blocksOf, type Snippet } from './pages.ts';
import { MODELLED, expandMacros } from './postgres/modelled.ts';
import { PYTHON, folder, outputOf, outputOfModule, outputOfSnippet, start } from './program.ts';

let taosd: Taosd;

beforeAll(async () => {
  taosd = await startTaosd(WITH_POSTGRES);
  await checkPage('postgres/psql'); // creates the rows that all tests read
  await sql(taosd, 'create database scratch keep 36500');
  await psql('create view high as select ts, voltage from meters where voltage > 219');
  return () => taosd.dispose();
});

const source = (name: string): string => path.join(import.meta.dirname, 'postgres', name);

function psql(command: string, url = taosd.postgresUrl('plant')): Promise<string> {
  return outputOf('psql', ['-XAt', url, '-c', command]);
}

async function checkPage(page: string): Promise<void> {
  const run = (snippet: Snippet): Promise<string> =>
    snippet.language === 'sql' ? psql(expandMacros(snippet.code)) : outputOfSnippet(snippet);
  const snippets = blocksOf(page, ['sh', 'python', 'java', 'sql'], taosd.postgresPort);
  expect(snippets.length).toBeGreaterThan(0);
  for (const snippet of snippets) {
    expect(snippet.prints, snippet.code).not.toBe('');
    expect(await run(snippet)).toContain(snippet.prints);
  }
}

test.each([
  ['\\l', /^plant\|root\|UTF8\|/mu],
  ['\\dt', /^plant\|meters\|table\|root\n$/u],
  ['\\do', /^$/u],
  ['\\dv', /^plant\|high\|view\|root\n$/u],
  ['\\d', /^plant\|high\|view\|root\nplant\|meters\|table\|root\n$/u],
  ['\\d meters', /^ts\|timestamp.*\ncurrent\|double precision.*\nvoltage\|integer.*\nlocation\|/u],
  ['\\d high', /^ts\|timestamp.*\nvoltage\|integer.*\n$/u],
])('psql: %s', async (command, output) => expect(await psql(command)).toMatch(output));

test('psql copies a file in and out', async () => {
  const file = path.join(folder('copy'), 'rows.csv');
  const text =
    'ts,note\n2025-01-01 00:00:00.5+00,"a,""b""\n温"\n2025-01-02 00:00:00+00,""\n2025-01-03 00:00:00+00,\n';
  writeFileSync(file, text);
  await psql('create table scratch.notes (ts timestamp, note nchar(20))');
  expect(await psql(`\\copy scratch.notes from '${file}' csv header`)).toBe('COPY 3\n');
  await psql(`\\copy scratch.notes to '${file}.out' csv header`);
  expect(readFileSync(`${file}.out`, 'utf8')).toBe(text);
});

test('psql cancels a query at Ctrl-C', async () => {
  const rows = Array.from({ length: 2000 }, (_, i) => `(${1.7e12 + i}, ${i})`);
  await sql(taosd, 'create table scratch.many (ts timestamp, v int)');
  await sql(taosd, `insert into scratch.many values ${rows.join('')}`);
  const endless =
    'select sum(a.v + b.v + c.v + d.v) from many a cross join many b cross join many c cross join many d';
  const { child, output } = start('psql', ['-X', taosd.postgresUrl('scratch'), '-c', endless]);
  const closed = once(child, 'close');
  await until(async () => expect(await sql(taosd, 'show queries'), output()).toHaveLength(1));
  child.kill('SIGINT');
  await closed;
  expect(output()).toMatch(/ERROR: .*cancel/u);
  await until(async () => expect(await sql(taosd, 'show queries')).toEqual([]));
});

test.each([
  ['normalized', 'e\u0301\u00a0\u00ad\u200b\u2168'],
  ['prohibited', 'e\u0301\u{1f600}'],
])('psql logs in with a password that SASLprep finds %s', async (user, password) => {
  await sql(taosd, `create user ${user} pass '${password}'`);
  const url = taosd.postgresUrl('plant', `${user}:${encodeURIComponent(password)}`);
  expect(await psql('select 1', url)).toBe('1\n');
});

test('node-postgres', async () => {
  const client = new Client(taosd.postgresUrl('scratch'));
  await client.connect();
  onTestFinished(() => client.end());
  await client.query('create table node (ts timestamp, x double, b bool, s nchar(20))');
  const row = { ts: new Date(1.7e12 + 1), x: 0.1, b: true, s: "'; drop table node" };
  await client.query('insert into node values ($1, $2, $3, $4)', Object.values(row));
  await expect(client.query('select * from missing')).rejects.toMatchObject({ code: '42P01' });
  const query = { name: 'q', text: 'select * from node where ts >= $1 and x < $2 limit $3' };
  expect((await client.query({ ...query, values: [row.ts, 1, 5] })).rows).toEqual([row]);
  expect((await client.query({ ...query, values: [row.ts, 0, 5] })).rows).toEqual([]);
});

test.each(['psycopg2', 'psycopg', 'sqlalchemy', 'asyncpg', 'pandas'])('%s', async (client) => {
  const words = [source('drivers.py'), client, taosd.postgresUrl('plant')];
  expect(await outputOf(PYTHON, words)).toBe('passed\n');
});

test('pgx', async () => {
  const output = await outputOf('go', ['run', source('pgx.go'), taosd.postgresUrl('scratch')]);
  expect(output.trim().split('\n')).toEqual([
    'CREATE TABLE',
    'INSERT 0 1',
    "[2025-01-01 00:00:00 +0000 UTC -1 0.1 true it's [92 120 52 49 0]]",
    '[10]',
    '[20]',
    '[2]',
    'UPDATE 2',
    'DELETE 1',
    '[3 5]',
  ]);
});

test('JDBC', async () => {
  const url = `jdbc:postgresql://127.0.0.1:${taosd.postgresPort}/plant?reWriteBatchedInserts=true`;
  const output = await outputOf('java', ['-Duser.timezone=Asia/Kolkata', source('Jdbc.java'), url]);
  expect(output.trim().split('\n').slice(7)).toEqual([
    "from 7 [7, it's, 8, null, 9, it's]",
    'type int8',
    'session true plant',
    expect.stringMatching(/^catalogs .*plant/u),
    'schemas [plant]',
    'tables [meters, TABLE]',
    'views [high]',
    'columns [ts, timestamptz, current, float8, voltage, int4, location, varchar]',
    'key []',
    'indexes []',
    'foreign keys []',
    expect.stringMatching(/^types .*timestamptz/u),
  ]);
});

test('psqlODBC', async () => {
  const output = await outputOf(PYTHON, [source('odbc.py'), String(taosd.postgresPort)]);
  expect(output.trim().split('\n')).toEqual([
    "[('high', 'VIEW'), ('meters', 'TABLE')]",
    "[('ts', 'timestamptz', 0), ('current', 'float8', 1), ('voltage', 'int4', 1), ('location', 'varchar', 1)]",
    "['ts', 'voltage']",
    '[] [] [] [] []',
    'True',
  ]);
});

test('Sequelize', async () => {
  const output = await outputOfModule(`
    import { DataTypes, Op, Sequelize } from 'sequelize';
    const sequelize = new Sequelize('${taosd.postgresUrl('scratch')}', { logging: false });
    const columns = { ts: { type: DataTypes.DATE, primaryKey: true }, x: DataTypes.DOUBLE, note: DataTypes.STRING };
    const Reading = sequelize.define('Reading', columns, { timestamps: false });
    await Reading.sync();
    await Reading.sync();
    const at = (second) => new Date(Date.UTC(2025, 0, 1, 0, 0, second));
    const first = await Reading.create({ ts: at(0), x: 0.5, note: "it's" });
    await Reading.bulkCreate([{ ts: at(1), x: 1.5 }, { ts: at(2), x: 2.5 }]);
    await first.update({ x: 0.25 });
    await Reading.destroy({ where: { ts: { [Op.gt]: at(1) } } });
    const schema = sequelize.getQueryInterface();
    console.log(JSON.stringify({
      found: await Reading.findAndCountAll({ where: { x: { [Op.lt]: 9 } }, order: ['ts'], limit: 1 }),
      tables: await schema.showAllTables(),
      columns: await schema.describeTable('Readings'),
      references: await schema.getForeignKeyReferencesForTable('Readings'),
    }));
    await sequelize.close();`);
  expect(JSON.parse(output)).toMatchObject({
    found: { count: 2, rows: [{ ts: '2025-01-01T00:00:00.000Z', x: 0.25, note: "it's" }] },
    tables: expect.arrayContaining(['Readings']),
    columns: { ts: { allowNull: false }, x: { type: 'DOUBLE PRECISION' } },
    references: [],
  });
});

test.each(MODELLED)('modelled on %s', async (_name, statement, output) => {
  expect(await psql(expandMacros(statement))).toMatch(output);
});

test.each(['postgres/pandas', 'postgres/jdbc', 'postgres/superset', 'grafana'])(
  'the page for %s',
  checkPage,
);
