/** Sends the same messages to TDnode and to a real PostgreSQL, and compares the replies. */
import { seededRandom } from '@tdnode/common';
import { reservePorts } from '@tdnode/launch';
import { isFull } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { startPostgres } from '../../../scripts/bench/own-postgres.mjs';
import { dialogue, runDialogue } from '../../postgres/test/dialogue.ts';
import { SYNC, WireClient, message, parse, type Value } from '../../postgres/test/wire-client.ts';
import { taosd } from '../test/shared-server.ts';

const SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const ROWS = isFull ? 10_000 : 1000;
const ZONES = ['UTC', 'Europe/Berlin', 'America/St_Johns', 'Asia/Kathmandu'];

const random = seededRandom(SEED);
const below = (n: number): number => Math.floor(random.next() * n);
const bytes = (length: number): Buffer => Buffer.from(Array.from({ length }, () => below(256)));

/** A type in both systems, with values in text: first the awkward ones, then random ones. */
interface Column {
  readonly ours: string;
  readonly theirs: string;
  readonly oid: number;
  readonly edges: readonly (string | number | bigint)[];
  readonly draw: () => string | number | bigint;
}

function integer(ours: string, bits: number, theirs: string, oid: number): Column {
  const isSigned = !ours.endsWith('unsigned');
  const max = isSigned ? 2n ** BigInt(bits - 1) - 1n : 2n ** BigInt(bits) - 2n;
  const sizes = [0n, 1n, 10_000n, 2n ** 31n, 2n ** 32n, 2n ** 53n + 1n, 10n ** 16n, 2n ** 63n, max];
  const edges = sizes.filter((n) => n <= max).flatMap((n) => (isSigned ? [n, -n] : [n]));
  const draw = (): bigint =>
    ((bytes(8).readBigUInt64BE() % max) >> BigInt(below(bits))) *
    (isSigned && below(2) === 0 ? -1n : 1n);
  return { ours, theirs, oid, edges, draw };
}

function float(ours: string, theirs: string, oid: number, extremes: number[]): Column {
  const powers = Array.from({ length: 70 }, (_, i) => [2 ** (i - 16), `1e${i - 35}`]).flat();
  const edges = [0, '-0', 0.1, 1 / 3, 999_999.94, 999_999_999_999_999.9, ...extremes, ...powers];
  const draw = (): string =>
    ((random.next() - 0.5) * 10 ** (below(26) - 7)).toPrecision(1 + below(20));
  return { ours, theirs, oid, edges, draw };
}

function text(ours: string): Column {
  const letters = [...' \t\n\r\\\'"%_,;{}$1aZéß中\ufeff\ufffd😀'];
  const edges = ['', ' ', 'NULL', 'null', '\\N', '\\x00', "'; --", 'now', '$1', 'x'.repeat(80)];
  const draw = (): string =>
    Array.from({ length: below(20) }, () => letters[below(letters.length)]).join('');
  return { ours, theirs: 'varchar(80)', oid: 1043, edges, draw };
}

function columnsOf(precision: string): Column[] {
  const times = [
    '1970-01-01 00:00:00Z',
    '1969-12-31 23:59:59.999Z',
    '2000-01-01 00:00:00Z',
    '1880-02-29 12:00:00+00:53:28',
    '2024-10-27 00:59:59.9Z',
    '2024-10-27 01:00:00Z',
  ];
  if (precision === 'ms') times.push('0001-01-01 00:00:00Z', '9999-12-31 23:59:59.999Z');
  const time = (): string =>
    new Date(below(6e12) - 2e12)
      .toISOString()
      .replace('Z', precision === 'ms' ? 'Z' : `${below(1000)}Z`);
  return [
    { ours: 'timestamp', theirs: 'timestamptz', oid: 1184, edges: times, draw: time },
    { ours: 'bool', theirs: 'bool', oid: 16, edges: ['yes', 'OFF', ' t '], draw: () => below(2) },
    integer('tinyint', 8, 'int2', 21),
    integer('smallint', 16, 'int2', 21),
    integer('int', 32, 'int4', 23),
    integer('bigint', 64, 'int8', 20),
    integer('tinyint unsigned', 8, 'int2', 21),
    integer('smallint unsigned', 16, 'int4', 23),
    integer('int unsigned', 32, 'int8', 20),
    integer('bigint unsigned', 64, 'numeric(20)', 1700),
    float('real', 'real', 700, [1e-45, 1.175_494_4e-38, -3.402_823_4e38]),
    float('double', 'float8', 701, [Number.MIN_VALUE, -Number.MAX_VALUE]),
    text('binary(80)'),
    text('nchar(80)'),
    {
      ours: 'varbinary(80)',
      theirs: 'bytea',
      oid: 17,
      edges: ['', '\\x00', '\\x5c783030', 'é\\\\\\377'],
      draw: () => `\\x${bytes(below(81)).toString('hex')}`,
    },
  ];
}

let referencePort: number;

beforeAll(async () => {
  const ports = await reservePorts();
  referencePort = ports.port;
  const stop = await startPostgres(referencePort);
  return async () => {
    await stop();
    ports.release();
  };
});

async function open(port: number, database = 'postgres'): Promise<WireClient> {
  const client = await WireClient.open(port, { database });
  onTestFinished(() => void client.socket.destroy());
  return client;
}

async function insert(
  client: WireClient,
  table: string,
  oids: number[],
  rows: Value[][],
): Promise<void> {
  for (let from = 0; from < rows.length; from += 200) {
    const part = rows.slice(from, from + 200);
    const tuples = part.map(
      (row, r) => `(${row.map((_, c) => `$${r * row.length + c + 1}`).join()})`,
    );
    await client.rows(
      `insert into ${table} values ${tuples.join()}`,
      0,
      part.flatMap(() => oids),
      part.flat(),
    );
  }
}

/** The rows as strings. A float with an exponent can have two shortest texts, so its value counts. */
async function read(
  client: WireClient,
  table: string,
  oids: number[],
  format: number,
): Promise<string[]> {
  const printed = (value: Buffer | null, c: number): string | number | undefined => {
    if (format === 1 || value === null) return value?.toString('hex');
    if (![700, 701].includes(oids[c]!) || !value.includes('e')) return String(value);
    return oids[c] === 700 ? Math.fround(Number(value)) : Number(value);
  };
  return (await client.rows(`select * from ${table} order by ts`, format)).map((row) =>
    JSON.stringify(row.map(printed)),
  );
}

/** The oid, length and modifier of a column. */
async function typeOf(client: WireClient, table: string, column: string): Promise<string> {
  const replies = await client.ask(
    parse('', `select ${column} from ${table}`),
    message('D', 'S'),
    SYNC,
  );
  return replies
    .find(({ type }) => type === 'T')!
    .body.subarray(-12)
    .toString('hex');
}

test.each(['common', 'syntax', 'time-types', 'writes', 'parameters'])(
  'PostgreSQL gives the replies that are expected of TDnode: %s',
  async (name) => {
    const { file, text: script } = dialogue(name);
    await expect(await runDialogue(script, await open(referencePort))).toMatchFileSnapshot(file);
  },
);

test.each(['ms', 'us', 'ns'])(
  `values are equal in text and binary, in %s (seed ${SEED})`,
  async (precision) => {
    const name = `reference_${precision}`;
    await taosd.sql(`create database ${name} precision '${precision}' keep 36500`);
    const ours = await open(taosd.postgresPort, name);
    const theirs = await open(referencePort);
    const columns = columnsOf(precision);
    const oids = [1184, ...columns.map(({ oid }) => oid)];
    const definition = (side: 'ours' | 'theirs'): string =>
      `(ts timestamptz, ${columns.map((column, c) => `c${c} ${column[side]}`).join()})`;
    const rows = Array.from({ length: ROWS }, (_, r) => [
      new Date(Date.UTC(2024, 0, 1) + r * 1001).toISOString(),
      ...columns.map(({ edges, draw }) =>
        r >= edges.length && below(10) === 0 ? null : String(edges[r] ?? draw()),
      ),
    ]);
    await theirs.rows(`create table ${name} ${definition('theirs')}`);
    await insert(theirs, name, oids, rows);
    const inputs = { from_text: rows, from_binary: await theirs.rows(`select * from ${name}`, 1) };

    for (const [table, input] of Object.entries(inputs)) {
      await ours.rows(`create table ${table} ${definition('ours')}`);
      await insert(ours, table, oids, input);
      expect(await read(ours, table, oids, 1)).toEqual(await read(theirs, name, oids, 1));
    }
    await ours.rows(`flush database ${name}`);
    for (const zone of ZONES) {
      for (const client of [ours, theirs]) await client.rows(`set time zone '${zone}'`);
      expect(await read(ours, 'from_text', oids, 0)).toEqual(await read(theirs, name, oids, 0));
    }
    for (const c of columns.keys())
      expect(await typeOf(ours, 'from_text', `c${c}`), columns[c]!.ours).toBe(
        await typeOf(theirs, name, `c${c}`),
      );
  },
);

test('a JSON tag is equal in text and binary', async () => {
  await taosd.sql('create database reference_json');
  const ours = await open(taosd.postgresPort, 'reference_json');
  const theirs = await open(referencePort);
  const json = JSON.stringify({ a: 'é"\\\n😀', b: -1.5, c: true, d: null });
  await ours.rows('create table tagged (ts timestamp, n int) tags (j json)');
  await ours.rows('insert into one using tagged tags ($1) values (now(), 1)', 0, [114], [json]);
  await theirs.rows('create table tagged as select $1 as j', 0, [114], [json]);
  expect(await typeOf(ours, 'tagged', 'j')).toBe(await typeOf(theirs, 'tagged', 'j'));
  for (const format of [0, 1])
    expect(await ours.rows('select j from tagged', format)).toEqual(
      await theirs.rows('select j from tagged', format),
    );
});
