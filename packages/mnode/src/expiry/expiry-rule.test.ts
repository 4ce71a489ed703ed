import { MS_PER_DAY as DAY } from '@tdnode/common';
import { expect, test } from 'vitest';
import { keptFromMs } from './expiry-rule.ts';

const NOW = 1000 * DAY;
const STAYS = undefined;
const GOES_IF_EMPTY = -Infinity;

/** By default, an old child table in a database with `keep 10,20,30` and `expire_tables 1`. Times are ages. */
function ruleFor({ age = 100 * DAY, optionAge = 100 * DAY, schema = {}, ttlAge = -1 }) {
  const db = {
    options: { keep: [10, 20, 30] },
    expirySetAt: optionAge < 0 ? undefined : NOW - optionAge,
    schemaByUid: new Map([[1, { name: 'm', isStable: true, ...schema }]]),
    ttls: new Map(ttlAge < 0 ? [] : [[7, { days: 3, setAt: NOW - ttlAge }]]),
  };
  return keptFromMs(db as never, { uid: 7, schemaUid: 1, created: NOW - age } as never, NOW);
}

test.each([
  [{ age: 30 * DAY }, GOES_IF_EMPTY],
  [{ age: 30 * DAY - 1 }, STAYS],
  [{ age: 5 * DAY, schema: { keep: 5 } }, GOES_IF_EMPTY],
  [{ age: 5 * DAY - 1, schema: { keep: 5 } }, STAYS],
  [{ age: 30 * DAY, schema: { keep: 50 } }, GOES_IF_EMPTY],
  [{ optionAge: DAY }, GOES_IF_EMPTY],
  [{ optionAge: DAY - 1 }, STAYS],
  [{ optionAge: -1 }, STAYS],
  [{ schema: { isStable: false } }, STAYS],
  [{ ttlAge: 3 * DAY }, NOW - 3 * DAY],
  [{ ttlAge: 3 * DAY - 1 }, STAYS],
  [{ optionAge: -1, age: DAY, schema: { name: '$tsma$r' } }, GOES_IF_EMPTY],
  [{ age: DAY - 1, schema: { name: '$tsma$r' } }, STAYS],
])('%j gives %d', (table, from) => {
  expect(ruleFor(table)).toBe(from);
});
