/** taosdemo's insert and query jobs against one dnode. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { startDnode } from '@tdnode/testcluster';
import { sql, temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { attemptTool, runTool } from '../../cli/test/local-tools.ts';

const folder = temporaryFolder('taosdemo');
const dnode = await startDnode({ minTablesPerVnode: 10, maxVgroupsPerDb: 3 });

const demo = (...words: string[]) =>
  runTool('taosdemo', ['-h', 'localhost', '-P', String(dnode.port), '-y', ...words], folder);

test('meters, with 2.1.2’s lines and percentiles', async () => {
  const { out } = await demo('-t', '20', '-n', '1000', '-r', '300', '-T', '3');
  expect(out).toMatch(/^Spent \d+\.\d{4} seconds to create 20 tables with 3 thread\(s\)$/m);
  expect(out).toMatch(
    /^Spent [\d.]+ seconds to insert rows: 20000, affected rows: 20000 with 3 thread\(s\) into test\.meters\. [\d.]+ records\/second$/m,
  );
  expect(out).toMatch(/^insert delay, avg: [\d.]+ms, max: [\d.]+ms, min: [\d.]+ms$/m);
  expect(out).toMatch(/^insert delay, p50: .* p90: .* p95: .* p99: .* of 80 requests$/m);
  expect(readFileSync(path.join(folder, 'output.txt'), 'utf8')).toContain('affected rows: 20000');
  expect(await sql(dnode, 'select count(*), first(ts), last(ts) from test.meters')).toEqual([
    [20_000, '2017-07-14 02:40:00.000', '2017-07-14 02:40:00.999'],
  ]);
  const spread = await sql(
    dnode,
    'select min(voltage), max(voltage), min(current), max(current) from test.meters',
  );
  expect(spread[0]).toEqual([210, 230, expect.closeTo(8, 0), expect.closeTo(13, 0)]);
  expect(await sql(dnode, "select count(*) from test.meters where location = 'beijing'")).toEqual([
    [10_000],
  ]);
});

test('the same seed gives the same rows, with either transport and any number of threads', async () => {
  const sums = async (): Promise<unknown> =>
    sql(
      dnode,
      'select count(*), sum(voltage), sum(current), sum(phase) from test.meters group by tbname',
    );
  await demo('-t', '5', '-n', '400', '--seed', '9', '-T', '1');
  const first = await sums();
  await demo('-t', '5', '-n', '400', '--seed', '9', '-I', 'rest', '-T', '5', '-B', '7');
  expect(await sums()).toEqual(first);
  await demo('-t', '5', '-n', '400', '--seed', '10');
  expect(await sums()).not.toEqual(first);
});

test('columns of all types, normal tables, unordered rows', async () => {
  const types = 'bool,tinyint,smallint,int,bigint,float,double,binary,nchar,timestamp';
  await demo('-d', 'types', '-b', types, '-w', '5', '-t', '2', '-n', '50', '-O', '20', '-R', '9');
  const [row] = await sql(
    dnode,
    'select count(*), count(col0), count(col8), count(col9) from types.meters',
  );
  expect(new Set(row).size).toBe(1); // no value is NULL
  expect(Number(row?.[0])).toBeGreaterThan(50); // out-of-order rows overwrite others
  expect(Number(row?.[0])).toBeLessThan(100);
  const { out } = await demo('-d', 'plain', '-N', '-t', '3', '-n', '10', '-x');
  expect(out).toMatch(/^Querying plain\.d0$/m);
  expect(out).toMatch(/^\| +avg\(current\) \| +1 \| +[\d.]+ \|$/m);
  expect(await sql(dnode, 'show plain.stables')).toEqual([]);
  expect(await sql(dnode, 'select count(*) from plain.d2')).toEqual([[10]]);
});

test('vgroups are watched while they fill', async () => {
  const { out } = await demo('-d', 'watched', '-t', '25', '-n', '0', '--watch-vgroups');
  expect(out).toMatch(/25 tables in 3 vgroups: vgId \d+: 10, vgId \d+: 10, vgId \d+: 5$/m);
});

test('a 2.1.2 file with two supertables, samples, tags and automatic table creation', async () => {
  writeFileSync(path.join(folder, 'sample.csv'), "1,one\n2,'it\\'s'\n3,北京\n");
  writeFileSync(path.join(folder, 'tags.csv'), '1,north\n2,south\n');
  const supertable = {
    childtable_count: 4,
    insert_rows: 6,
    start_timestamp: '2020-10-01 00:00:00.000',
    columns: [{ type: 'INT' }, { type: 'NCHAR', len: 8 }],
    tags: [{ type: 'TINYINT' }, { type: 'BINARY', len: 8 }],
  };
  const file = {
    filetype: 'insert',
    host: 'localhost',
    port: dnode.port,
    thread_count: 2,
    databases: [
      {
        dbinfo: {
          name: 'filed',
          drop: 'yes',
          days: 20,
          keep: 36_500,
          precision: 'us',
          walLevel: 1,
        },
        super_tables: [
          {
            ...supertable,
            name: 'a',
            childtable_prefix: 'a_',
            data_source: 'sample',
            sample_file: './sample.csv',
            tags_file: './tags.csv',
          },
          {
            ...supertable,
            name: 'b',
            childtable_prefix: 'b_',
            auto_create_table: 'yes',
            insert_mode: 'rest',
            interlace_rows: 2,
          },
        ],
      },
    ],
  };
  writeFileSync(path.join(folder, 'insert.json'), JSON.stringify(file));
  await runTool('taosdemo', ['-f', 'insert.json'], folder);
  expect(await sql(dnode, 'select col0, col1 from filed.a_3')).toEqual(
    [1, 2, 3, 1, 2, 3].map((n) => [n, ['one', "it's", '北京'][n - 1]]),
  );
  expect(await sql(dnode, 'select count(*) from filed.a where t1 = "south"')).toEqual([[12]]);
  expect(await sql(dnode, 'select count(*) from filed.b')).toEqual([[24]]);
  const more = structuredClone(file);
  more.databases[0]!.dbinfo.drop = 'no';
  more.databases[0]!.super_tables.shift();
  Object.assign(more.databases[0]!.super_tables[0]!, {
    child_table_exists: 'yes',
    childtable_limit: 2,
    childtable_offset: 1,
    start_timestamp: '2020-10-02 00:00:00.000',
  });
  writeFileSync(path.join(folder, 'more.json'), JSON.stringify(more));
  await runTool('taosdemo', ['-f', 'more.json'], folder);
  expect(await sql(dnode, 'select count(*) from filed.b')).toEqual([[24 + 2 * 6]]);
  const query = {
    filetype: 'query',
    host: 'localhost',
    port: dnode.port,
    databases: 'filed',
    query_times: 3,
    specified_table_query: {
      concurrent: 2,
      sqls: [{ sql: 'select count(*) from a', result: './r' }],
    },
    super_table_query: {
      stblname: 'b',
      threads: 2,
      sqls: [{ sql: 'select last(ts) from xxxx' }],
    },
  };
  writeFileSync(path.join(folder, 'query.json'), JSON.stringify(query));
  const { out } = await runTool('taosdemo', ['-f', 'query.json'], folder);
  expect(out).toMatch(/^completed total queries: 18, the QPS of all threads: [\d.]+$/m);
  expect(readFileSync(path.join(folder, 'r-1'), 'utf8')).toBe('24\n24\n24\n');
});

test('an impossible request exits with 1 and a one-line error', async () => {
  writeFileSync(
    path.join(folder, 'bad.json'),
    '{"filetype":"insert","databases":[{"dbinfo":{"name":7}}]}',
  );
  const run = (...words: string[]) => attemptTool('taosdemo', words, folder);
  expect(await run('-f', 'bad.json')).toMatchObject({
    status: 1,
    err: 'taosdemo: bad.json: databases[0].dbinfo.name is 7, it must be a quoted string\n',
  });
  const wrong = await run('-h', 'localhost', '-P', String(dnode.port), '-p', 'wrong', '-y');
  expect(wrong.status).toBe(1);
  expect(wrong.err).toMatch(/^taosdemo: Authentication failure/);
});
