/** Logins with correct and wrong passwords, and invalidation of the credential cache. */
import { expect, test } from 'vitest';
import { responseOf, openHarness, rootSession } from '../testing/harness.ts';
import { hashPassword, writeHash } from './password.ts';

test('root can log in, internal users cannot, and an unknown user looks like a wrong password', async () => {
  const { mnode } = await openHarness();
  expect(await mnode.authenticate('root', 'taosdata')).toMatchObject({
    name: 'root',
    privilege: 'super',
  });
  await expect(mnode.authenticate('root', 'TAOSDATA')).rejects.toMatchObject({ code: 3 });
  for (const name of ['_root', 'monitor']) {
    await expect(mnode.authenticate(name, '')).rejects.toMatchObject({ code: 3 });
    await expect(mnode.authenticate(name, 'taosdata')).rejects.toMatchObject({ code: 3 });
  }
  await expect(mnode.authenticate('ROOT', 'taosdata')).rejects.toMatchObject({
    code: 3,
    detail: 'there is no user ROOT with this password',
  });
});

test('a cached password stops working after a password change or a drop', async () => {
  const { mnode } = await openHarness();
  await responseOf(mnode, "create user u pass 'one'");
  await mnode.authenticate('u', 'one');
  await mnode.authenticate('u', 'one');
  await responseOf(mnode, "alter user u pass 'two'");
  await expect(mnode.authenticate('u', 'one')).rejects.toMatchObject({ code: 3 });
  await mnode.authenticate('u', 'two');
  await responseOf(mnode, 'drop user u');
  await expect(mnode.authenticate('u', 'two')).rejects.toMatchObject({ code: 3 });
  await responseOf(mnode, "create user u pass 'three'");
  await expect(mnode.authenticate('u', 'two')).rejects.toMatchObject({ code: 3 });
});

test('a login that races with a password change is not cached', async () => {
  const { mnode } = await openHarness();
  await responseOf(mnode, "create user u pass 'one'");
  const login = mnode.authenticate('u', 'one').catch(() => undefined);
  await mnode.execute("alter user u pass 'two'", rootSession);
  await login;
  await expect(mnode.authenticate('u', 'one')).rejects.toMatchObject({ code: 3 });
});

test('peekUser accepts a verified password until the password changes', async () => {
  const { mnode } = await openHarness();
  const peek = (password?: string): unknown => mnode.peekUser?.('root', password)?.name;
  expect([peek(), peek('taosdata')]).toEqual(['root', undefined]);
  await mnode.authenticate('root', 'taosdata');
  expect([peek('taosdata'), peek('other')]).toEqual(['root', undefined]);
  await responseOf(mnode, "alter user root pass 'other'");
  expect([peek(), peek('taosdata')]).toEqual(['root', undefined]);
});

test('users survive a restart', async () => {
  const { mnode, fs, vnodes } = await openHarness();
  await responseOf(mnode, "create user u pass 'one'");
  await responseOf(mnode, 'alter user u privilege read');
  await mnode.close();
  const again = await openHarness({ fs, vnodes });
  expect(await again.mnode.authenticate('u', 'one')).toMatchObject({
    name: 'u',
    privilege: 'readable',
  });
  const session = { ...rootSession, user: 'u' };
  // `alter local` could switch off the shared server's log.
  for (const sql of ['create database d', 'alter local resetlog', 'alter local debugFlag 1'])
    expect((await responseOf(again.mnode, sql, session)).code, sql).toBe(771);
});

test('only root may set a password by its hash', async () => {
  const { mnode } = await openHarness();
  await responseOf(mnode, "create user u pass 'one'");
  const sql = `alter user u pass '${writeHash(await hashPassword('two'))}'`;
  expect((await responseOf(mnode, sql, { ...rootSession, user: 'u' })).code).toBe(512);
  await responseOf(mnode, sql);
  expect(await mnode.authenticate('u', 'two')).toMatchObject({ name: 'u' });
});
