import { SqlType, vectorValue } from '@tdnode/common';
import type { RowWrite } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { RowSender, RowTally } from './row-sender.ts';

/** Sends two files with the tables a (3 rows), skipped (1) and b (2). Returns each write as its rows. */
async function send(limits: { rows: number; bytes: number }, refusedTime?: bigint) {
  const writes: string[] = [];
  const write = ({ sets }: RowWrite) => {
    const rows = sets.flatMap(({ tables, batch }) =>
      tables
        .flatMap(({ name, rows: count }) => Array.from({ length: count }, () => name))
        .map((table, i) => ({ table, time: vectorValue(batch.columns[0]!, i) as bigint })),
    );
    writes.push(rows.map(({ table, time }) => `${table}${time}`).join(' '));
    const refusals = rows.flatMap(({ table, time }, i) =>
      time === refusedTime ? [{ table, row: i + 1, reason: 'no' }] : [],
    );
    const refused = refusals.length;
    return Promise.resolve({ rows: rows.length - refused, expired: 0, refused, refusals });
  };
  const tally = new RowTally();
  const sender = new RowSender(write, limits, tally);
  const stored: boolean[] = [];
  for (const first of [0, 10]) {
    const file = {
      db: 'd',
      columns: [{ type: SqlType.TIMESTAMP }, { type: SqlType.BINARY }],
      tables: new Map([
        ['a', 'a'],
        ['b', 'b'],
      ]),
      onDone: (isStored: boolean) => void stored.push(isStored),
    };
    await sender.add(file, {
      rows: 6,
      runs: [
        { name: 'a', from: 0, to: 3, before: 100 },
        { name: 'skipped', from: 3, to: 4, before: 0 },
        { name: 'b', from: 4, to: 6, before: 0 },
      ],
      columns: [
        BigInt64Array.from({ length: 6 }, (_, i) => BigInt(first + i)),
        [null, new Uint8Array(first * 100), null, null, null, null],
      ],
    });
    sender.endFile(file);
  }
  await sender.finish();
  return { writes, tally, stored };
}

test('tables and files share a write, within its limits', async () => {
  expect((await send({ rows: 100, bytes: 1e6 })).writes).toEqual([
    'a0 a1 a2 b4 b5 a10 a11 a12 b14 b15',
  ]);
  expect((await send({ rows: 4, bytes: 1e6 })).writes).toEqual([
    'a0 a1 a2 b4',
    'b5 a10 a11 a12',
    'b14 b15',
  ]);
  expect((await send({ rows: 100, bytes: 500 })).writes).toEqual([
    'a0 a1 a2 b4 b5 a10',
    'a11',
    'a12 b14 b15',
  ]);
});

test('a refusal names its row within the table, and keeps its file from counting as stored', async () => {
  const { tally, stored } = await send({ rows: 5, bytes: 1e6 }, 12n);
  expect(tally).toMatchObject({
    rows: 9,
    refused: 1,
    refusals: ['d.a, row 103 (timestamp 12): no'],
  });
  expect(stored).toEqual([true, false]);
});
