/** A limited token may do only what both it and its user may. */
import {
  ALL_DATABASES,
  RIGHTS,
  grantedRights,
  limitedLogin,
  mayAccess,
  type Right,
} from '@tdnode/common';
import type { UserState } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { SdbState } from '../sdb/state.ts';
import { SampleCatalog, TOKEN, outcomeOf } from '../testing/sample-catalog.ts';
import { findLogin, holdersOf, limitedTokensOf, realUsers } from './logins.ts';

function stateWith(...users: Partial<UserState>[]): SdbState {
  return { users: new Map(users.map((user) => [user.name, user])) } as SdbState;
}

const namesOf = (users: readonly UserState[]): string[] => users.map(({ name }) => name);

const RIGHT_SETS: Right[][] = [
  ['read'],
  ['write'],
  ['insert'],
  ['read', 'write'],
  ['read', 'insert'],
];
const grantsOn = (dbs: string[]) =>
  dbs.flatMap((db) => RIGHT_SETS.map((rights) => [{ db, ...grantedRights(rights) }]));
const LIMITS = [
  ...grantsOn(['d', 'e', ALL_DATABASES]).map((grants) => ({ grants })),
  ...grantsOn(['d', 'e']).map((tableGrants) => ({ grants: [], tableGrants })),
];
const PRIVILEGES = ['super', 'writable', 'readable'].map((privilege) => ({ privilege }));
const ACCESSES = ['d', 'e', ALL_DATABASES].flatMap((db) =>
  RIGHTS.flatMap((right) => [false, true].map((isPerTable) => ({ db, right, isPerTable }))),
);

test('for each pair of grants, a login has exactly the accesses that both allow', () => {
  for (const held of [...PRIVILEGES, ...LIMITS])
    for (const limit of LIMITS) {
      const [user, token] = [
        { name: 'u', ...held },
        { name: TOKEN, ...limit },
      ];
      const login = findLogin(stateWith(user, token), TOKEN)!;
      const allowed = ACCESSES.filter((access) => mayAccess(login, access));
      const expected = ACCESSES.filter(
        (access) => mayAccess(user, access) && mayAccess(token, access),
      );
      expect(allowed, JSON.stringify({ held, limit })).toEqual(expected);
    }
});

test("a token has its user's current settings, but is never a super user", () => {
  const token = { name: TOKEN, grants: [] };
  for (const isDisabled of [false, true]) {
    const login = findLogin(stateWith({ name: 'u', privilege: 'super', isDisabled }, token), TOKEN);
    expect(login).toMatchObject({ name: TOKEN, privilege: 'writable', isDisabled });
  }
});

test.each(['u', TOKEN])('with only the entry %s, the token is no login', (name) => {
  const state = stateWith({ name });
  expect(findLogin(state, TOKEN)).toBeUndefined();
  expect(() => holdersOf(state, TOKEN)).toThrow('Invalid user');
});

test('users and their tokens are told apart', () => {
  const state = stateWith(...[TOKEN, 'u', 'u2', limitedLogin('u2', 'k')].map((name) => ({ name })));
  expect(namesOf(realUsers(state))).toEqual(['u', 'u2']);
  expect(namesOf(limitedTokensOf(state, 'u'))).toEqual([TOKEN]);
  expect(namesOf(holdersOf(state, TOKEN))).toEqual(['u', TOKEN]);
  expect(namesOf(holdersOf(state, 'u'))).toEqual(['u']);
});

test.each([
  ['read on d.*', 'read on d.s with site = 1', 's? a1 b1'],
  ['read on d.s with site = 1', 'read on d.*', 's? a1 b1'],
  ['read on d.s with site = 1', 'read on d.s with floor = 10', 's? a1'],
  ['all on d.s', 'insert on d.s', ''],
])('a user with "%s" and a token for "%s" read "%s"', async (grants, limit, tables) => {
  const catalog = await SampleCatalog.open(grants);
  await catalog.run(`create token k from user u for ${limit}`);
  expect(await catalog.usable(['read'], [TOKEN])).toBe(tables);
});

test('a grant on a dropped table does not show its database', async () => {
  const catalog = await SampleCatalog.open('read on d.a1');
  await catalog.run('drop table a1');
  expect(await catalog.attempt('use d')).toBe('refused');
  const lookup = catalog.mnode.lookUp('d', [], { logins: ['u'], rights: ['any'] });
  expect(await outcomeOf(lookup)).toBe('refused');
});
