import { countWork } from '@tdnode/common';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { responseOf, rootSession } from '../testing/harness.ts';
import { ColumnReads } from './column-reads.ts';

/** Drops the column `d.t.y`, while each round of its check lets a view of the next select in. */
async function dropBeside(selects: string[]): Promise<string | undefined> {
  const harness = await ClusterHarness.open();
  await harness.run(2);
  const { mnode } = harness;
  const run = (sql: string) => mnode.execute(sql, rootSession);
  await run('create database d');
  await run('create table d.t (ts timestamp, x int, y int) tags (g int)');
  await run('create table d.other (ts timestamp, y int) tags (g int)');
  await run('create view d.slow as select x from d.t');

  const created = new Map<object, Promise<unknown>>();
  const { resolve } = ColumnReads.prototype;
  const spy = vi.spyOn(ColumnReads.prototype, 'resolve');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: ColumnReads, needs, query) {
    const round = created.size;
    if (needs.entry.name === 'd.slow' && !created.has(needs) && round < selects.length) {
      created.set(needs, run(`create view d.v${round} as ${selects[round]}`));
      countWork(1_000_000); // ends the time slice
    }
    return resolve.call(this, needs, query);
  });
  const { desc } = await responseOf(mnode, 'alter table d.t drop column y');
  await Promise.all(created.values());
  return desc;
}

const HARMLESS = 'select x from d.t';
const NEEDS_IT = 'select y from d.t';

test('statements that are stored during the check are checked too', async () => {
  expect(await dropBeside([HARMLESS, NEEDS_IT])).toContain('name is used by a view: d.v1');
});

test('the change is made once all of them are checked', async () => {
  expect(await dropBeside([HARMLESS, HARMLESS])).toBeUndefined();
});

test('it is refused if the last round leaves one unchecked', async () => {
  expect(await dropBeside([HARMLESS, HARMLESS, NEEDS_IT])).toContain('statements keep changing');
});

test('statements on other tables do not hold it up', async () => {
  expect(await dropBeside([HARMLESS, HARMLESS, 'select y from d.other'])).toBeUndefined();
});
