/**
 * Random schemas and edge-case values go through every write path, with schema changes in between,
 * and come back through every read path. A value must be returned unchanged or refused.
 * `TDNODE_ROUND_TRIP_SEEDS=first,count` chooses the seeds.
 */
import { SqlClient } from '@tdnode/client';
import { SqlType, isStringType, sqlTypes, ticksPerSecond } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { isFull } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { LocalShell } from '../../../taos/test/local-shell.ts';
import { SocketClient } from '../../../websocket/test/websocket-client.ts';
import { ProtocolClient } from '../protocol-client.ts';
import { readTyped, readPaths } from './read-paths.ts';
import { creationOf, readTags, tagWritePaths, tagReadPaths } from './tags.ts';
import { anyColumn, anyValue, definitionOf, fits, stored } from './values.ts';
import { writePaths } from './write-paths.ts';

const [FIRST_SEED, SEEDS] = (process.env['TDNODE_ROUND_TRIP_SEEDS'] ?? (isFull ? '1,3' : '1,1'))
  .split(',')
  .map(Number);
const ROWS_PER_WAY = 16;
const NAMES = ['a', 'select', 'Temp C', '电压', 'b', 'c', 'd', 'e'];

const dnode = await startDnode();
let clients;
beforeAll(async () => {
  const login = { user: 'root', password: 'taosdata' };
  const socket = await SocketClient.open(dnode.rest);
  await socket.request('conn', login);
  const rpc = new SqlClient({ endPoint: `localhost:${dnode.port}`, ...login });
  clients = { dnode, socket, rpc, http: new ProtocolClient(dnode), shell: new LocalShell(dnode) };
});
afterAll(async () => {
  clients.socket.close();
  await clients.rpc.close();
});

const sorted = (table) =>
  table.toSorted((a, b) => (a[0] === b[0] ? (a[1] < b[1] ? -1 : 1) : a[0] < b[0] ? -1 : 1));

/** One seed's database, and the rows that it must hold. */
class Run {
  rows = [];
  #seed;
  #draws;

  constructor(seed) {
    this.#seed = seed;
    this.#draws = seed * 1_000_000;
  }

  async draw(arbitrary) {
    const [value] = await fc.sample(fc.noBias(arbitrary), { seed: this.#draws++, numRuns: 1 });
    return value;
  }

  async create() {
    const numeric = anyColumn('value').filter(({ type }) =>
      ['signed', 'unsigned', 'float'].includes(sqlTypes[type].family),
    );
    // Every row has `id`, since line protocol has no point without a field.
    const columns = [
      await this.draw(numeric),
      { name: 'id', type: SqlType.INT },
      { name: 'raw', type: SqlType.VARBINARY, length: 12 },
    ];
    for (const name of NAMES.slice(0, 5)) columns.push(await this.draw(anyColumn(name)));
    const db = `seed${this.#seed}`;
    const precision = ['ms', 'us', 'ns'][this.#seed % 3];
    this.bench = { ...clients, db, precision, columns };
    await clients.http.sql(
      `create database ${db} keep 36500 precision '${precision}'`,
      `create table ${db}.s (ts timestamp, ${columns.map(definitionOf).join()}) tags (way binary(32))`,
    );
  }

  /** Drops a column, adds one, or both, which moves it to the end with another type and no values. */
  async changeSchema() {
    const { http, db, columns } = this.bench;
    const name = String(await this.draw(fc.constantFrom(...NAMES)));
    const kept = columns.filter((column) => column.name !== name);
    if (kept.length < columns.length) await http.sql(`alter table ${db}.s drop column \`${name}\``);
    for (const { values } of this.rows) values.delete(name);
    const added =
      kept.length < 6 || (await this.draw(fc.boolean())) ? [await this.draw(anyColumn(name))] : [];
    for (const column of added)
      await http.sql(`alter table ${db}.s add column ${definitionOf(column)}`);
    this.bench = { ...this.bench, columns: [...kept, ...added] };
  }

  async newRow(id, { sendsSamples = false, canSpell = () => true }) {
    const { columns, precision } = this.bench;
    const perMs = BigInt(ticksPerSecond(precision)) / 1000n;
    const starts = [1_700_000_000_000n, ...(sendsSamples ? [] : [-86_400_000n, 1_500_000_000n])];
    const ms = (await this.draw(fc.constantFrom(...starts))) + BigInt(id * 1001);
    const given = (column) =>
      this.draw(
        anyValue(column).filter(
          (value) => canSpell(value, column) && !(sendsSamples && value === null),
        ),
      );
    const values = new Map();
    for (const column of sendsSamples ? columns.slice(0, 1) : columns)
      values.set(column.name, column.name === 'id' ? BigInt(id) : await given(column));
    return { time: ms * perMs + (sendsSamples ? 0n : perMs - 1n), values };
  }

  async write(way, wayIn) {
    const { http, db, columns } = this.bench;
    const sent = [];
    for (let id = 0; id < ROWS_PER_WAY; id++) sent.push({ way, ...(await this.newRow(id, wayIn)) });
    const acknowledged = await wayIn.write(sent, this.bench, way);
    const found = new Set(
      (await readTyped(this.bench)).filter((row) => row[0] === way).map((row) => row[1]),
    );
    expect(found.size, `rows that ${way} acknowledged`).toBe(acknowledged);
    const fitting = sent.filter(({ values }) =>
      columns.every((column) => fits(values.get(column.name) ?? null, column)),
    );
    expect(
      fitting.filter(({ time }) => !found.has(time)),
      `valid rows that ${way} refused`,
    ).toEqual([]);
    this.rows.push(...sent.filter(({ time }) => found.has(time)));
    // Points widen strings.
    const lengths = new Map(
      (await http.sql(`describe ${db}.s`)).map(([name, , length]) => [name, length]),
    );
    this.bench = {
      ...this.bench,
      columns: columns.map((one) =>
        isStringType(one.type) ? { ...one, length: lengths.get(one.name) } : one,
      ),
    };
  }

  expected(isJson = false) {
    const shown = (value) => (isJson && (value === Infinity || value === -Infinity) ? null : value);
    const valuesOf = (values) =>
      this.bench.columns.map(({ name, type }) => shown(stored(values.get(name) ?? null, type)));
    return sorted(this.rows.map(({ way, time, values }) => [way, time, ...valuesOf(values)]));
  }
}

test.each(Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i))('seed %d', async (seed) => {
  const run = new Run(seed);
  await run.create();
  for (const [way, wayIn] of await run.draw(
    fc.shuffledSubarray(Object.entries(writePaths), { minLength: Object.keys(writePaths).length }),
  )) {
    await run.write(way, wayIn);
    expect(sorted(await readTyped(run.bench)), `after ${way}`).toEqual(run.expected());
    if (await run.draw(fc.boolean())) await run.changeSchema();
  }
  expect(run.rows.length).toBeGreaterThan(3 * ROWS_PER_WAY);
  for (const [way, { read, isJson }] of Object.entries(readPaths))
    expect.soft(sorted(await read(run.bench)), way).toEqual(run.expected(isJson));
});

const AWKWARD = JSON.stringify({ a: 'it\'s "q" \\x41 c:\\temp\n', b: -1.5, c: null, 电: '😀,}' });

test.each([
  {
    declared: 'json',
    type: SqlType.JSON,
    given: [
      [AWKWARD, AWKWARD],
      ['{ "k": true, "a": 1.0 }', '{"a":1,"k":true}'],
      ['{}', null],
    ],
    refused: ['{"a":[1]}', '{"a"', '7'],
    point: ['{"k":\\ "v"}', '{"k":"v"}'],
  },
  {
    declared: 'varbinary(4)',
    type: SqlType.VARBINARY,
    given: [
      ['\\x7f8290', '\\x7F8290'],
      ['\\x5c783431', '\\x5C783431'],
      ['\\x00', '\\x00'],
      ['\\x', '\\x'],
    ],
    refused: ['\\x0102030405'],
    point: ['é', '\\xC3A9'],
  },
])('a tag of type $declared', async ({ declared, type, given, refused, point }) => {
  const bench = { ...clients, db: `tags${type}`, type, declared };
  const { http, db } = bench;
  await http.sql(`create database ${db} keep 36500`, creationOf(bench, 's'));
  const expected = [];
  let refusedId = 1000;
  for (const [way, write] of Object.entries(tagWritePaths)) {
    for (const [tag, kept] of given)
      expect(await write(tag, expected.push(kept) - 1, bench), `${way}: ${tag}`).toBe(true);
    for (const tag of refused)
      expect(await write(tag, refusedId++, bench), `${way}: ${tag}`).toBe(false);
  }
  expect(await http.write(db, [`s,t=${point[0]} value=${expected.push(point[1]) - 1}`])).toEqual(
    [],
  );
  expect(await readTags(bench)).toEqual(expected);
  for (const [way, read] of Object.entries(tagReadPaths))
    expect.soft(await read(bench), way).toEqual(expected);
});
