import { expect, test } from 'vitest';
import { ALL_DATABASES, mayAccess, requireAccess, type Access, type UserRights } from './rights.ts';

const read = (db: string): Access => ({ db, right: 'read' });
const write = (db: string): Access => ({ db, right: 'write' });
const any = (db: string): Access => ({ db, right: 'any' });

const u = (user: Omit<UserRights, 'name'>): UserRights => ({ name: 'u', ...user });
const power = { db: 'power', read: true, write: false };
const everywhere = { db: ALL_DATABASES, read: false, write: true };

test.each<[string, UserRights, Access[], Access[]]>([
  ['a new user', u({ privilege: 'writable' }), [read('a'), write('a'), write(ALL_DATABASES)], []],
  ['a reader', u({ privilege: 'readable' }), [read('a'), any('a')], [write('a')]],
  [
    'a user who may read one database',
    u({ privilege: 'readable', grants: [power] }),
    [read('power'), any('power')],
    [write('power'), read('b'), any('b'), read(ALL_DATABASES)],
  ],
  [
    'a user who may write everywhere and read nothing',
    u({ privilege: 'writable', grants: [everywhere] }),
    [write('a'), any('a'), write(ALL_DATABASES)],
    [read('a')],
  ],
  [
    'a user with all privileges revoked',
    u({ privilege: 'writable', grants: [] }),
    [],
    [read('a'), write('a'), any('a')],
  ],
])('%s', (_, user, allowed, refused) => {
  for (const access of allowed) expect(mayAccess(user, access), JSON.stringify(access)).toBe(true);
  for (const access of refused) expect(mayAccess(user, access), JSON.stringify(access)).toBe(false);
});

test('a denial names the statement that would grant access', () => {
  const user = u({ privilege: 'readable', grants: [power] });
  expect(() => requireAccess(user, [read('power'), write('b')])).toThrow(
    expect.objectContaining({
      code: 771,
      detail: 'user u may not write to database b: grant write on b.* to u',
    }),
  );
  requireAccess(user, [read('power')]);
});
