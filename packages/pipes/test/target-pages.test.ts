/** The calls `read` and `list` return everything once, in pages. */
import { inGroups } from '@tdnode/coordinator';
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { timesOf } from '../src/local/digest.ts';
import type { Pipe } from '../src/sender/pipe.ts';
import { listTarget } from '../src/sender/target-tables.ts';
import { A, B, FakePlant, M } from './fake-plant.ts';
import { T, range } from './meters.ts';
import { pipeToken } from './pipe-harness.ts';

const ROWS = 50_000;
const centre = await startDnode();
await sql(centre, 'create database d vgroups 1');
const plant = await new FakePlant(centre, 'd', await pipeToken(centre)).open();
await plant.define([A, B]);
await plant.write(
  A,
  range(ROWS).map((i) => [i, i, 0]),
);
await plant.write(B, [[ROWS, 0, 0]]);

const spanOf = ({ name, uid }: typeof A, from: number, to: number) => ({
  table: name,
  uid,
  from: T + from,
  to: T + to,
});

/** The times of each page, in ms after `T`. */
async function pagesOf(spans: object[]): Promise<number[][]> {
  const pages: number[][] = [];
  for (let rest = spans; rest.length > 0;) {
    const response = await plant.call('read', { layout: M, spans: rest });
    pages.push(Array.from(timesOf(response.block.batch), (time) => time - T));
    rest = response.rest;
  }
  return pages;
}

test('a span that is cut goes on with its next row, before the other spans', async () => {
  const pages = await pagesOf([spanOf(A, 0, ROWS), spanOf(B, 0, ROWS)]);
  expect(pages).toHaveLength(2);
  expect(pages.flat().join() === range(ROWS + 1).join()).toBe(true);
});

test('spans beyond the limit of a page follow, also after one without a copy', async () => {
  const absent = spanOf({ ...A, name: 'absent', uid: 999 }, 0, ROWS);
  const pages = await pagesOf([absent, ...range(260).map((i) => spanOf(A, i, i))]);
  expect(pages).toEqual([range(255), range(5, 255)]);
});

test('a listing goes on to the last page', async () => {
  const many = range(10_000).map((i) => ({ name: `t${i}`, uid: 1000 + i, tags: [i, i] }));
  for (const some of inGroups(many)) await plant.define(some);
  let calls = 0;
  const list = (request: object) => {
    calls++;
    return plant.call('list', request);
  };
  const pipe = { target: { list }, scope: { includes: () => true } } as unknown as Pipe;
  const names: string[] = [];
  for await (const { tables } of listTarget(pipe, M)) names.push(...tables.map(({ name }) => name));
  expect(calls).toBe(2);
  expect(names).toEqual([A, B, ...many].map(({ name }) => name));
});
