import { errorMessageOf } from '@tdnode/common';
import { expect, test } from 'vitest';
import { scopeOf } from './scope.ts';

/** The scope of the last pipe in a chain of databases, or its error. Each hop is `[from, to, prefix, supertable]`. */
function last(hops, { hasPipes = true, isLive = true, deleting = 0 } = {}) {
  let scope = { origins: [] };
  try {
    for (const [id, to, prefix = '', supertable] of hops)
      scope = scopeOf(
        { id, prefix, supertable, pipeCreated: id, withDeletes: id === deleting },
        { id: to, pipesCreated: hasPipes ? [to, 99] : [99] },
        scope.origins.map((one) => Object.assign(one, { isLive })),
      );
    return scope;
  } catch (error) {
    return errorMessageOf(error);
  }
}

test('tables with a prefix go everywhere but home', () => {
  const back = last([
    [1, 2, 'a_', 'm'],
    [2, 3, 'b_'],
    [3, 1, 'c_'],
  ]);
  expect([
    back.includes('m', 'b_a_t'),
    back.includes('m', 'b_t'),
    back.includes('n', 'b_a_t'),
    back.includes('m'),
  ]).toEqual([false, true, true, true]);
  expect(back.origins.map(({ path, prefix }) => [path, prefix])).toEqual([
    [[3], 'c_'],
    [[2, 3], 'c_b_'],
  ]);
  expect(
    last([
      [1, 2, 'a_'],
      [2, 3],
    ]).includes('m', 'a_t'),
  ).toBe(true);
});

test('two databases share their tables while both have pipes', () => {
  expect(
    last([
      [1, 2],
      [2, 1],
    ]).isShared,
  ).toBe(true);
  expect(
    last([
      [1, 2],
      [2, 3],
      [3, 2],
    ]).isShared,
  ).toBe(true);
  expect(
    last(
      [
        [1, 2],
        [2, 1],
      ],
      { hasPipes: false },
    ).isShared,
  ).toBe(false);
  expect(
    last([
      [1, 2, '', 'm'],
      [2, 1, 'b_', 'n'],
    ]).isShared,
  ).toBe(false);
});

test('a circle that would echo is refused until it is broken', () => {
  expect(last([[1, 1, 'a_']])).toMatch('the database that it copies');
  expect(
    last([
      [1, 2, 'a_'],
      [2, 1],
    ]),
  ).toMatch('a tag or prefix, or none');
  expect(
    last([
      [1, 2],
      [2, 1, 'b_'],
    ]),
  ).toMatch('a tag or prefix, or none');
  const three = [
    [1, 2],
    [2, 3],
    [3, 1],
  ];
  expect(last(three)).toMatch('three or more');
  expect(last(three, { isLive: false }).includes('m', 't')).toBe(true);
});

test.each([1, 2])('deletes of database %d are refused while its tables are shared', (deleting) => {
  const [plain, prefixed] = ['', 'p_'].map((prefix) => [
    [1, 2, prefix],
    [2, 1, prefix],
  ]);
  expect(last(plain, { deleting })).toMatch('could erase rows');
  expect(last(plain, { deleting, hasPipes: false }).isShared).toBe(false);
  expect(last(prefixed, { deleting }).isShared).toBe(false);
});
