/** `alter user … enable 0`. */
import { startDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Login, NO_RIGHTS, PASSWORD, createUser } from '../../coordinator/test/login.ts';
import { logIn } from '../../postgres/test/logins.ts';

const AUTH_FAILURE = 3;
const dnode = await startDnode(WITH_POSTGRES);
const root = new Login(dnode, 'root');

test('neither the password nor a token of a disabled user logs in', async () => {
  await root.run('create database d');
  const user = await createUser(dnode, 'u', 'all on d.*');
  const [token] = await root.column('create token t from user u');
  const logins = [user, new Login(dnode, 'u', String(token))];
  const codes = () => Promise.all(logins.map((login) => login.code('show tables')));
  expect(await codes()).toEqual([0, 0]);
  expect(await user.code('alter user u enable 0')).toBe(NO_RIGHTS);
  expect(await root.code('alter user root enable 0')).toBe(NO_RIGHTS);

  await root.run('alter user u enable 0');
  // The second attempt would find a password that the first has verified.
  for (let attempt = 0; attempt < 2; attempt++)
    expect(await codes()).toEqual([AUTH_FAILURE, AUTH_FAILURE]);
  await expect(logIn(dnode, 'u', PASSWORD, { database: 'd' })).rejects.toMatchObject({
    code: '28P01',
  });
  expect((await root.run('show create user u')).flat()).toContain('alter user u enable 0');
  const enabled = "select enable from information_schema.ins_users where name = 'u'";
  expect((await root.ask(enabled, 3.3)).rows).toEqual([[0]]);

  await root.run('alter user u enable 1');
  expect(await codes()).toEqual([0, 0]);
});
