import { Dice } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TableCreators } from './table-creators.ts';

const USERS = ['ann', 'bob'];
const UIDS = 4000;

function entriesOf(visitRuns) {
  const entries = [];
  visitRuns((firstUid, user, count) => {
    for (let uid = firstUid; uid < firstUid + count; uid++) entries.push(`${uid} ${user}`);
  });
  return entries.join();
}

test('agrees with an entry for each table', () => {
  const dice = new Dice(1);
  const creators = new TableCreators();
  const model = Array.from<string | undefined>({ length: 2 * UIDS });
  const entriesIn = (from, to) =>
    model.flatMap((user, uid) => (user && uid >= from && uid < to ? `${uid} ${user}` : [])).join();
  for (let step = 0; step < 200; step++) {
    const from = dice.below(UIDS);
    const count = 1 + dice.below([1, 30, 2500][dice.below(3)]);
    const user = USERS[dice.below(3)];
    if (user === undefined)
      expect(entriesOf((visit) => creators.delete(from, count, visit))).toBe(
        entriesIn(from, from + count),
      );
    else creators.set(from, user, count);
    model.fill(user, from, from + count);
    for (const uid of [from - 1, from, from + count - 1, from + count])
      expect(creators.get(uid)).toBe(model[uid]);
    for (const one of USERS)
      expect(creators.countOf(one)).toBe(model.filter((own) => own === one).length);
  }
  expect(entriesOf((visit) => creators.forEach(visit))).toBe(entriesIn(0, Infinity));
});
