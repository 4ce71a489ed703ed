import { expect, test } from 'vitest';
import { requireOwnPrefix } from './own-prefix.ts';

const save = (own, other) => () =>
  requireOwnPrefix(
    [{ path: [1], prefix: 'n_', ...own }],
    [{ path: [2], prefix: 'n_', isLive: true, ...other }],
  );

test.each([
  [{}, {}],
  [{ prefix: 'n_e_' }, { isLive: false }],
  [{}, { prefix: 'n_e_', supertable: 'm' }],
  [{ supertable: 'm' }, {}],
  [{ supertable: 'm' }, { supertable: 'm' }],
])('%j is refused beside %j', (own, other) => {
  expect(save(own, other)).toThrow('prefix in use');
});

test.each([
  [{}, { isLive: false }],
  [{}, { path: [1] }],
  [{}, { prefix: 'n1_' }],
  [{}, { prefix: '' }],
  [{ prefix: '' }, {}],
  [{ supertable: 'm' }, { supertable: 'k' }],
])('%j is accepted beside %j', (own, other) => {
  expect(save(own, other)).not.toThrow();
});

test('a prefix may begin with another once tables have owners', () => {
  const other = { path: [2], prefix: 'n_', isLive: true };
  expect(() =>
    requireOwnPrefix([{ path: [1], prefix: 'n_e_' }], [other], { hasOwners: true }),
  ).not.toThrow();
});
