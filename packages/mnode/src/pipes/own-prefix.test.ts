import { expect, test } from 'vitest';
import { requireOwnPrefix } from './own-prefix.ts';

const save = (own, other) => () =>
  requireOwnPrefix(
    [{ path: [1], prefix: 'n_', ...own }],
    [{ path: [2], prefix: 'n_', isLive: true, ...other }],
  );

test.each([
  [{}, {}],
  [{ supertable: 'm' }, {}],
  [{ supertable: 'm' }, { supertable: 'm' }],
])('%j is refused beside %j', (own, other) => {
  expect(save(own, other)).toThrow('prefix in use');
});

test.each([
  [{}, { isLive: false }],
  [{}, { path: [1] }],
  [{}, { prefix: 'n1_' }],
  [{ prefix: 'n_e_' }, {}],
  [{}, { prefix: 'n_e_', supertable: 'm' }],
  [{}, { prefix: '' }],
  [{ prefix: '' }, {}],
  [{ supertable: 'm' }, { supertable: 'k' }],
])('%j is accepted beside %j', (own, other) => {
  expect(save(own, other)).not.toThrow();
});
