/**
 * Every way to write and read back a JSON or VARBINARY tag of a child table of
 * `s (ts, value) tags (t)`.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { SqlType, f64Vector, stringText, varbinaryText, vectorValue } from '@tdnode/common';
import { printLiteral } from '@tdnode/sql';
import { expect } from 'vitest';
import { runTool } from '../../../cli/test/local-tools.ts';
import { bindMessage } from '../../../websocket/test/websocket-client.ts';
import { bytesOf } from './values.ts';
import type { Bench } from './write-paths.ts';

/** A database whose supertable has one tag, of this type. */
export interface TagBench extends Omit<Bench, 'columns' | 'precision'> {
  readonly type: SqlType;
  readonly declared: string;
}

/** Creates a table with the tag and one row whose `value` is `id`; resolves with whether that was accepted. */
type TagWritePath = (tag: string, id: number, bench: TagBench) => Promise<boolean>;

const TIME = 1_700_000_000_000;
const literalOf = (text: string): string => printLiteral({ form: 'string', text });

async function succeed({ dnode }: TagBench, ...statements: string[]): Promise<boolean> {
  for (const sql of statements) if ((await dnode.sql(sql)).status !== 'succ') return false;
  return true;
}

const rowOf = (db: string, id: number): string =>
  `insert into ${db}.t${id} values (${TIME}, ${id})`;

export const tagWritePaths: Readonly<Record<string, TagWritePath>> = {
  create: (tag, id, { db, ...bench }) =>
    succeed(
      { db, ...bench },
      `create table ${db}.t${id} using ${db}.s tags (${literalOf(tag)})`,
      rowOf(db, id),
    ),
  using: (tag, id, bench) =>
    succeed(
      bench,
      `insert into ${bench.db}.t${id} using ${bench.db}.s tags (${literalOf(tag)}) values (${TIME}, ${id})`,
    ),
  supertable_insert: (tag, id, bench) =>
    succeed(
      bench,
      `insert into ${bench.db}.s (tbname, t, ts, value) values ('t${id}', ${literalOf(tag)}, ${TIME}, ${id})`,
    ),
  set_tag: (tag, id, bench) =>
    succeed(
      bench,
      `create table ${bench.db}.t${id} using ${bench.db}.s tags (null)`,
      `alter table ${bench.db}.t${id} set tag t = ${literalOf(tag)}`,
      rowOf(bench.db, id),
    ),
  prepared: async (tag, id, { socket, db, type }) => {
    const { stmt_id } = await socket.request('stmt2_init', {});
    await socket.request('stmt2_prepare', {
      stmt_id,
      sql: `insert into ? using ${db}.s tags (?) values (?, ?)`,
    });
    const columns = [
      [SqlType.TIMESTAMP, 8, [TIME]],
      [SqlType.DOUBLE, 8, [id]],
    ] as const;
    const tags = [[type, 0, [bytesOf(tag, type)]]] as const;
    await socket.send(9, Number(stmt_id), bindMessage([{ name: `t${id}`, tags, columns }]));
    return (await socket.request('stmt2_exec', { stmt_id }))['code'] === 0;
  },
  typed_rows: (tag, id, { rpc, db, type }) => {
    const set = {
      db,
      supertable: 's',
      tagNames: ['t'],
      columns: [
        { name: 'ts', type: SqlType.TIMESTAMP },
        { name: 'value', type: SqlType.DOUBLE },
      ],
      tables: [{ name: `t${id}`, rows: 1, tags: [bytesOf(tag, type)] }],
      batch: { rows: 1, columns: [TIME, id].map((value) => f64Vector(Float64Array.of(value))) },
    };
    return rpc.writeRows({ sets: [set], isPartial: false }).then(
      () => true,
      (error: unknown) => {
        expect(error).toMatchObject({ message: expect.stringContaining('invalid tag value') });
        return false;
      },
    );
  },
};

/** The tag of each row, in the order of `value`. */
export async function readTags(
  { rpc, db, type }: TagBench,
  table = 's',
): Promise<(string | null)[]> {
  const result = await rpc.execute(`select value, t from ${db}.${table}`);
  const tags: (string | null)[] = [];
  if (result.kind === 'rows')
    for await (const { rows, columns } of result.batches)
      for (let row = 0; row < rows; row++) {
        const tag = vectorValue(columns[1]!, row) as Uint8Array | null;
        tags[vectorValue(columns[0]!, row) as number] = tag && stringText(tag, type);
      }
  return tags;
}

/** Returns the statement that creates the supertable under `name`. */
export function creationOf({ db, declared }: TagBench, name: string): string {
  return `create table ${db}.${name} (ts timestamp, value double) tags (t ${declared})`;
}

async function imported(
  bench: TagBench,
  name: string,
  file: string,
  before = '',
): Promise<(string | null)[]> {
  await bench.http.sql(creationOf(bench, name));
  const script = `${before}insert into ${bench.db}.${name} file '${file}'`;
  const { status, out, err } = await bench.shell.run(['--strict', '-s', script]);
  expect(status, out + err).toBe(0);
  return readTags(bench, name);
}

/** Without table names, equal tags share a table; so each row gets a time of its own. */
const exportOf = ({ db }: TagBench): string =>
  `select cast(${TIME} + cast(value as bigint) as timestamp) as ts, value, t from ${db}.s`;

export const tagReadPaths: Readonly<Record<string, (bench: TagBench) => Promise<unknown[]>>> = {
  'REST JSON': async ({ http, db, type }) => {
    const tags: unknown[] = [];
    for (const [id, tag] of await http.sql(`select value, t from ${db}.s`))
      tags[id] =
        tag === null
          ? null
          : type === SqlType.JSON
            ? JSON.stringify(tag)
            : varbinaryText(Buffer.from(tag, 'hex'));
    return tags;
  },
  'REST CSV': async (bench) => {
    const file = path.join(bench.shell.home, `${bench.db}-rest.csv`);
    writeFileSync(
      file,
      (await bench.http.post('/rest/sqlt', exportOf(bench), { accept: 'text/csv' })).bytes,
    );
    return imported(bench, 'from_rest', file);
  },
  'the shell’s export': (bench) => {
    const file = path.join(bench.shell.home, `${bench.db}.csv`);
    return imported(bench, 'from_shell', file, `${exportOf(bench)} >> ${file}; `);
  },
  'show create table, run as a script': async (bench) => {
    const { http, shell, db } = bench;
    const lines = [`create database ${db}_copy keep 36500`, `use ${db}_copy`];
    lines.push((await http.sql(`show create table ${db}.s`))[0][1]);
    for (const row of await http.sql(`select tbname, value from ${db}.s`)) {
      const [table, id] = row.map(String);
      lines.push((await http.sql(`show create table ${db}.${table}`))[0][1]);
      lines.push(`insert into ${table} values (${TIME}, ${id})`);
    }
    const file = path.join(shell.home, `${db}.sql`);
    writeFileSync(file, lines.join(';\n'));
    const { status, out, err } = await shell.run(['--strict', '-f', file]);
    expect(status, out + err).toBe(0);
    return readTags({ ...bench, db: `${db}_copy` });
  },
  'a dump, restored into new tables and into one without a tag': async (bench) => {
    const { dnode, http, shell, db } = bench;
    const folder = mkdtempSync(path.join(shell.home, 'dump-'));
    const server = ['-h', 'localhost', '-P', String(dnode.port)];
    await runTool('taosdump', [...server, '-o', folder, db, 's'], shell.home);
    await http.sql(
      `drop table ${db}.s`,
      creationOf(bench, 's'),
      `create table ${db}.t0 using ${db}.s tags (null)`,
    );
    await runTool('taosdump', [...server, '-i', folder], shell.home);
    return readTags(bench);
  },
};
