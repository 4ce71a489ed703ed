/**
 * Measurements with equal columns share their rows. A server that is made to keep them apart is the
 * oracle for the replies and for what is stored.
 */
import { seededRandom } from '@tdnode/common';
import { startCluster } from '@tdnode/testcluster';
import { expect, test, vi } from 'vitest';
import { PointBatch } from '../../coordinator/src/write/points/point-batch.ts';
import { ProtocolClient } from './protocol-client.ts';

const MEASUREMENTS = ['cpu', 'disk', 'net', 'swap', 'temp'];
const NOW_MS = Date.now();

async function startServer(update: number): Promise<ProtocolClient> {
  const settings = { smlMaxSeries: 90 };
  const client = new ProtocolClient((await startCluster({ dnodes: 1, settings })).first);
  await client.sql(`create database d update ${update} keep 30 vgroups 2`);
  return client;
}

async function withRowsApart<T>(run: () => Promise<T>): Promise<T> {
  const rowsOf = Reflect.get(PointBatch.prototype, 'rowsOf');
  using spy = vi.spyOn(PointBatch.prototype, 'rowsOf');
  spy.mockImplementation(function (this: PointBatch, series) {
    this.sharesRows = false;
    return rowsOf.call(this, series);
  });
  return await run();
}

function generator(seed: number) {
  const random = seededRandom(seed);
  const below = (count: number): number => Math.floor(random.next() * count);
  const pick = <T>(values: readonly T[]): T => values[below(values.length)]!;
  const rarely = (text: string): string => (below(150) === 0 ? text : '');
  const line = (step: number): string => {
    // Both orders of the tags name one table.
    const tags = [`host=h${below(3 + step / 8)}${rarely('x'.repeat(70))}`, `site=s${below(2)}`];
    const key = [pick(MEASUREMENTS), ...(below(2) === 0 ? tags : tags.toReversed())].join();
    const fields = pick([`a=${below(99)}`, `b=${below(99)}i`, `b=${below(99)}i,a=${below(99)}`]);
    const odd = rarely(',a="text"') || (step > 40 ? rarely(',c=1.5') : '');
    const time = rarely('1000') || NOW_MS - 1000 * below(4 + step);
    return `${key}${step > 40 ? rarely(',rack=r1') : ''} ${fields}${odd} ${time}`;
  };
  const change = (): string => {
    const table = `d.${pick(MEASUREMENTS)}`;
    return pick([`drop table ${table}`, `delete from ${table} where true`, 'flush database d']);
  };
  return { below, line, change };
}

test.each([0, 1, 2])('replies and rows do not depend on it, with update %i', async (update) => {
  const [apart, shared] = await Promise.all([startServer(update), startServer(update)]);
  const compare = async (ask: (client: ProtocolClient) => Promise<unknown>): Promise<void> =>
    expect(await ask(shared)).toEqual(await withRowsApart(() => ask(apart)));
  const write = (lines: string[]) =>
    compare(async (client) => {
      const { status, text } = await client.post('/write?db=d&precision=ms', lines.join('\n'));
      return { status, text };
    });
  const { below, line, change } = generator(update);
  const first = MEASUREMENTS.map((name) => `${name},host=h0,site=s0 a=1,b=1i ${NOW_MS}`);
  await write(first);
  for (let step = 0; step < 60; step++) {
    await write(Array.from({ length: 1 + below(40) }, () => line(step)));
    if (step % 10 !== 9) continue;
    for (const name of MEASUREMENTS)
      await compare((client) => client.sql(`select tbname, * from d.${name} order by tbname, 2`));
    const statement = change();
    await compare((client) => client.sql(statement));
    await write(first);
  }
});

test("a request is not too large because of another measurement's fields", async () => {
  const client = await startServer(0);
  const fields = Array.from({ length: 31 }, (_, i) => `f${i}=1`).join();
  const write = (lines: string[]) => client.write('d', lines, '&precision=ms');
  expect(await write(['full', 'thin'].map((name) => `${name} ${fields} ${NOW_MS}`))).toEqual([]);
  const thin = Array.from({ length: 520_000 }, () => 'thin f0=1');
  expect(await write([`full ${fields} ${NOW_MS - 1}`, ...thin])).toEqual([]);
  expect(await client.sql('select count(*) from d.thin')).toEqual([[2]]);
});
