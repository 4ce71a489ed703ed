/**
 * Every read path out of the supertable `s`: queries, exports that are imported again, and a dump
 * that is restored.
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { SqlType, sqlTypes, ticksPerSecond, vectorValue, varbinaryText } from '@tdnode/common';
import { expect } from 'vitest';
import { runTool } from '../../../cli/test/local-tools.ts';
import { definitionOf, stored, type Column, type Value } from './values.ts';
import type { Bench } from './write-paths.ts';

/** Each row as its tag `way`, its timestamp, and the values of the current columns. */
export type Table = Value[][];

/** A read path. JSON has no infinity, and returns null for it. */
export interface ReadPath {
  readonly isJson?: boolean;
  readonly read: (bench: Bench) => Promise<Table>;
}

const WAY: Column = { name: 'way', type: SqlType.BINARY, length: 32 };
const TIME: Column = { name: 'ts', type: SqlType.TIMESTAMP, length: 0 };

function selectOf({ db, columns }: Bench, table = 's'): string {
  return `select ${[WAY, TIME, ...columns].map(({ name }) => `\`${name}\``).join()} from ${db}.${table}`;
}

/** A cell of any result as a value. */
function valueOf(cell: unknown, { type }: Column): Value {
  const { family } = sqlTypes[type];
  if (cell === null) return null;
  if (family === 'bytes')
    return varbinaryText(
      cell instanceof Uint8Array ? cell : Buffer.from((cell as string).replace('\\x', ''), 'hex'),
    );
  if (family === 'string')
    return cell instanceof Uint8Array ? Buffer.from(cell).toString() : (cell as string);
  return family === 'float' ? stored(Number(cell), type) : BigInt(cell as string);
}

function tableOf(rows: readonly (readonly unknown[])[], { columns }: Bench): Table {
  return rows.map((row) => [WAY, TIME, ...columns].map((column, i) => valueOf(row[i], column)));
}

/** Parses JSON with every number as its text. */
function parseExactly(json: string) {
  return JSON.parse(
    json.replaceAll(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/gu, (token) =>
      token.startsWith('"') ? token : `"${token}"`,
    ),
  );
}

/** Typed batches, which is also how imports and restores are read back. */
export async function readTyped(bench: Bench, table = 's'): Promise<Table> {
  const result = await bench.rpc.execute(selectOf(bench, table));
  const rows: unknown[][] = [];
  if (result.kind === 'rows')
    for await (const batch of result.batches)
      for (let row = 0; row < batch.rows; row++)
        rows.push(batch.columns.map((vector) => structuredClone(vectorValue(vector, row))));
  return tableOf(rows, bench);
}

/** A supertable like `s`, with its columns in the opposite order. */
function creationOf({ db, columns }: Bench, name: string): string {
  return `create table ${db}.${name} (ts timestamp, ${columns.toReversed().map(definitionOf).join()}) tags (${definitionOf(WAY)})`;
}

async function imported(bench: Bench, name: string, file: string, before = ''): Promise<Table> {
  await bench.http.sql(creationOf(bench, name));
  const { status, out, err } = await bench.shell.run([
    '--strict',
    '-s',
    `${before}insert into ${bench.db}.${name} file '${file}'`,
  ]);
  expect(status, out + err).toBe(0);
  return readTyped(bench, name);
}

function csvOver(route: string): ReadPath {
  return {
    read: async (bench) => {
      const file = path.join(bench.shell.home, `${route}.csv`);
      writeFileSync(
        file,
        (await bench.http.post(`/rest/${route}`, selectOf(bench), { accept: 'text/csv' })).bytes,
      );
      return imported(bench, `from_${route}`, file);
    },
  };
}

export const readPaths: Readonly<Record<string, ReadPath>> = {
  'REST JSON': {
    isJson: true,
    read: async (bench) =>
      tableOf(
        parseExactly((await bench.http.post('/rest/sqlt', selectOf(bench))).text).data,
        bench,
      ),
  },
  InfluxQL: {
    isJson: true,
    read: async (bench) => {
      const q = `select way, ${bench.columns.map(({ name }) => `"${name}"`).join()} from s`;
      const { text } = await bench.http.post(
        '/query',
        String(new URLSearchParams({ db: bench.db, epoch: 'ns', q })),
      );
      const tick = 1_000_000_000n / BigInt(ticksPerSecond(bench.precision));
      const rows = parseExactly(text).results[0].series[0].values.map(([time, way, ...rest]) => [
        way,
        BigInt(time) / tick,
        ...rest,
      ]);
      return tableOf(rows, bench);
    },
  },
  'REST CSV with dates': csvOver('sqlutc'),
  'REST CSV with ticks': csvOver('sqlt'),
  'the shell’s export': {
    read: (bench) => {
      const file = path.join(bench.shell.home, `${bench.db}.csv`);
      return imported(bench, 'from_shell', file, `${selectOf(bench)} >> ${file}; `);
    },
  },
  'a dump, restored into another column order and a finer precision': {
    read: async (bench) => {
      const { dnode, http, shell, db, columns } = bench;
      const folder = mkdtempSync(path.join(shell.home, 'dump-'));
      const server = ['-h', 'localhost', '-P', String(dnode.port)];
      await runTool('taosdump', [...server, '-o', folder, db, 's'], shell.home);
      const fewer = { ...bench, columns: columns.slice(1) };
      await http.sql(
        `drop database ${db}`,
        `create database ${db} keep 36500 precision 'ns'`,
        creationOf(fewer, 's'),
      );
      await runTool('taosdump', [...server, '-i', folder], shell.home);
      const tick = 1_000_000_000n / BigInt(ticksPerSecond(bench.precision));
      const isTime = [WAY, TIME, ...columns].map(({ type }) => type === SqlType.TIMESTAMP);
      const inTicks = (value: Value): Value =>
        value === null ? null : (value as bigint) % tick === 0n ? (value as bigint) / tick : NaN;
      return (await readTyped(bench)).map((row) =>
        row.map((value, i) => (isTime[i] ? inTicks(value) : value)),
      );
    },
  },
};
