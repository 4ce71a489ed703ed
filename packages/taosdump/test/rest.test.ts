/** `taosdump --rest`, against TDnode's REST API and against a proxy that gives it the faults of TDengine 2.1's. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { SqlType, isFloatType } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { sql, temporaryFolder } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { attemptTool, runTool } from '../../cli/test/local-tools.ts';

const T = 1_700_000_000_000_000;
const ROW_LIMIT = 20;

const folder = temporaryFolder('dump-rest');
const dnode = await startDnode({ restfulRowLimit: ROW_LIMIT });
const dump = (line: string) =>
  runTool('taosdump', ['-h', 'localhost', '-P', String(dnode.port), ...line.split(' ')], folder);

beforeAll(async () => {
  const children = Array.from(
    { length: 45 },
    (_, i) => `old.dev_${i} using old.s tags (${i}, '北京\\t${i}')`,
  );
  const rows = Array.from(
    { length: 65 },
    (_, i) => `(${T + i}, ${i % 2}, ${i / 7}, ${i}, ${i}, 'x', ${i})`,
  );
  for (const statement of [
    "create database old precision 'us' keep 36500",
    'create table old.first (ts timestamp, v double)',
    'create table old.s (ts timestamp, b bool, f float, i bigint, u bigint unsigned, s binary(20), t timestamp) tags (g int, site nchar(9))',
    `create table ${children.join(' ')}`,
    'create table old.z_last (ts timestamp, v int)',
    `insert into old.dev_7 values ${rows.join(' ')}`,
    String.raw`insert into old.dev_44 values (-5, null, null, -9223372036854775807, 18446744073709551614, 'a\t"b"\n\\n', -1)`,
    `insert into old.first values (-1, 5e-324) (1, 0) (2, ${Math.PI}) (3, -1.23e-17) (${T}, ${Number.MAX_VALUE}) old.z_last values (${T}, 2)`,
  ])
    await sql(dnode, statement);
  await dump('-o exact old');
});

/** Prints FLOAT with 5 decimals and DOUBLE with 9. */
function withRoundedFloats(json: string): string {
  const { column_meta: columns = [] } = JSON.parse(json) as { column_meta?: [string, SqlType][] };
  let index = 0;
  const round = (value: string): string => {
    const [, type] = columns[index++ % columns.length]!;
    if (value === 'null' || !isFloatType(type)) return value;
    const [number, decimals] = [Number(value), type === SqlType.FLOAT ? 5 : 9];
    return Math.abs(number) > 1e10 ? number.toExponential(decimals) : number.toFixed(decimals);
  };
  return json.replace(/(?<="data":)\[.*\]/s, (data) =>
    data.replaceAll(/"(?:[^"\\]|\\.)*"?|[\w.+-]+/g, round),
  );
}

/** Rounds floats, leaves out `code` and `truncated`, and leaves control characters unescaped. `rewrite` changes the statements. */
async function startProxy(rewrite: (statement: string) => string): Promise<string> {
  const raw: Record<string, string> = {
    '\\t': '\t',
    '\\n': '\n',
    '\\u0009': '\t',
    '\\u000a': '\n',
  };
  const server = createServer((request, response) => {
    void text(request).then(async (statement) => {
      const headers = { authorization: request.headers.authorization! };
      const body = rewrite(statement);
      const answer = await fetch(dnode.rest + request.url, { method: 'POST', headers, body });
      const json = withRoundedFloats(await answer.text())
        .replace('"code":0,', '')
        .replace(',"truncated":true', '');
      return response.end(json.replaceAll(/\\u....|\\./g, (escape) => raw[escape] ?? escape));
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  ['TDnode', () => dnode.rest],
  ['TDengine', () => startProxy((statement) => statement)],
  ['no_offset', () => startProxy((statement) => statement.replace(/ offset \d+$/, ''))],
])('every table and row is read beyond restfulRowLimit: %s', async (name, start) => {
  const { out } = await dump(`--rest ${await start()} -o ${name} old`);
  expect(out).not.toContain('possibly rounded');
  expect(out).toMatch(/table count: +47\n# total row count: +72\n/);
  await dump(`-i ${name} -W old=${name}_copy`);
  await dump(`-i exact -W old=${name}_copy --verify`);
});

test('the selected tags that may be rounded are counted, also by a resumed dump', async () => {
  for (const statement of [
    'create database geo',
    'create table geo.s (ts timestamp, v int) tags (f float, d double)',
    'create table geo.a using geo.s tags (1.5, 1.5) geo.b using geo.s tags (1.000001, 0.00000000025) geo.c using geo.s tags (2, 1)',
  ])
    await sql(dnode, statement);
  let isBroken = true;
  const proxy = await startProxy((statement) =>
    isBroken ? statement.replace('select *', 'wrong') : statement,
  );
  const line = `--rest ${proxy} -o geo geo a b`;
  expect((await attemptTool('taosdump', line.split(' '), folder)).status).toBe(1);
  isBroken = false;
  const { status, out, err } = await attemptTool('taosdump', line.split(' '), folder);
  expect(status).toBe(2);
  expect(err).toMatch(/tag f of geo.s: 1 value.*\n.*tag d of geo.s: 1 value\(s\) may be rounded/);
  expect(out).toMatch(/^resuming .*possibly rounded values: +2\n/s);
});

test('a move fails for an infinity, and for tags that the source compares with a tolerance', async () => {
  await sql(dnode, 'create database odd');
  await sql(dnode, 'create table odd.s (ts timestamp, v double) tags (d double)');
  await sql(dnode, 'insert into odd.a using odd.s tags (1.5) values (now, null) (now + 1s, 1)');
  const proxy = await startProxy((statement) =>
    statement.replace(/where d = (.*)/, 'where abs(d - $1) < 1e-7').replace('count(v)', 'count(*)'),
  );
  const line = `-h localhost -P ${dnode.port} --move --rest ${proxy} -o odd -W odd=even odd`;
  const { status, err } = await attemptTool('taosdump', line.split(' '), folder);
  expect(status).toBe(2);
  expect(err).toMatch(/tag d of odd.s: 1 value.*\n.*column v of odd.s: 1 value/);
});

test('--move dumps, restores and compares in one command', async () => {
  const { out } = await dump(
    `--move --rest ${await startProxy((statement) => statement)} -o moving -W old=moved old`,
  );
  expect(out).toMatch(/old: 72 rows in the source, 72 copied\n.*moved in /su);
  await dump('-i exact -W old=moved --verify');
});

test('tables and times may be chosen', async () => {
  const { out } = await dump(
    `--rest ${dnode.rest}/rest/sql -o some -S ${T + 3} -E ${T + 50} old dev_7 dev_44`,
  );
  expect(out).toMatch(/table count: +2\n# total row count: +48\n/);
});

test('a result that ends early, a wrong password and another service fail the dump', async () => {
  const failure = async (...words: string[]) => {
    const { status, err } = await attemptTool('taosdump', [...words, 'old', 'dev_7'], folder);
    expect(status).toBe(1);
    return err;
  };
  const broken = await startProxy((statement) =>
    statement.replace(/^(select \* .* where .*) limit \d+$/, '$1 limit 0'),
  );
  expect(await failure('--rest', broken, '-o', 'short')).toContain(
    `the server returned ${ROW_LIMIT} of the 65 rows of old.dev_7`,
  );
  expect(await failure('--rest', dnode.rest, '-o', 'denied', '-p', 'wrong')).toMatch(
    /authentication failure/i,
  );
  expect(await failure('--rest', `http://127.0.0.1:${dnode.port}`, '-o', 'other')).toContain(
    'did not answer "show databases" as TDengine 2 does',
  );
});
