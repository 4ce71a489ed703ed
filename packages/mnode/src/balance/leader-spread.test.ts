import { expect, test } from 'vitest';
import { balanceDnode } from '../testing/balance-dnode.ts';
import { balanceDatabase, balanceInput, balanceVgroup } from '../testing/balance-input.ts';
import { Layout } from './layout.ts';
import { planSpreadLeaders } from './leader-spread.ts';

/** A vgroup is written as its dnodes, the leader first. Returns each database's leaders at rest. */
function leadersAtRest(dnodes: number, written: string[][], rates: number[] = []): string[] {
  let next = 0;
  const databases = written.map((vgroups, i) =>
    balanceDatabase(
      vgroups.map((text) =>
        balanceVgroup(next, text.split('').map(Number), { rowsPerSecond: rates[next++] ?? 0 }),
      ),
      { name: `d${i}` },
    ),
  );
  const layout = Layout.of(
    balanceInput(
      Array.from({ length: dnodes }, (_, i) => balanceDnode(i + 1)),
      databases,
    ),
  );
  const vgroups = databases.flatMap((db) => db.vgroups);
  const leaders = vgroups.map(({ leader }) => leader!);
  for (let round = 0; round < 20; round++) {
    const led = vgroups.map(({ vgId, replicas }) => ({
      vgId,
      preferredLeader: replicas[0]!,
      leader: leaders[vgId]!,
      followers: replicas.filter((id) => id !== leaders[vgId]),
    }));
    const transfers = planSpreadLeaders(layout, led);
    if (transfers.length === 0)
      return databases.map((db) => db.vgroups.map(({ vgId }) => leaders[vgId]).join(''));
    for (const { vgId, to } of transfers) leaders[vgId] = to;
  }
  throw new Error('the transfers find no end');
}

test('leaders that are even only in total become even in each database', () => {
  expect(
    leadersAtRest(2, [
      ['12', '12'],
      ['21', '21'],
    ]),
  ).toEqual(['21', '12']);
});

test('the leaders of databases with one vgroup part', () => {
  expect(leadersAtRest(3, [['123'], ['123'], ['123']]).sort()).toEqual(['1', '2', '3']);
});

test('leadership reaches an idle dnode through others', () => {
  expect(leadersAtRest(4, [['12', '12', '23', '34']])).toEqual(['2134']);
});

test('two hot vgroups get different leaders', () => {
  const [leaders] = leadersAtRest(2, [['12', '12', '21', '21']], [9000, 9000]);
  expect(leaders![0]).not.toBe(leaders![1]);
});
