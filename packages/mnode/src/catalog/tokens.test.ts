/** Tokens: the right to create them, logging in with them, and their expiry. */
import { tokenOwner } from '@tdnode/common';
import { expect, test } from 'vitest';
import { responseOf, openHarness, rootSession, type Harness } from '../testing/harness.ts';

async function withUser(): Promise<Harness> {
  const harness = await openHarness();
  await responseOf(harness.mnode, "create user u pass 'x'");
  return harness;
}

async function newToken({ mnode }: Harness, sql: string): Promise<string> {
  const answer = await responseOf(mnode, sql);
  expect(answer).toMatchObject({ head: ['token'], rows: 1 });
  return String(answer.data![0]![0]);
}

test('a token authenticates its user until it is disabled or dropped, or the user is dropped', async () => {
  const harness = await withUser();
  const { mnode } = harness;
  const token = await newToken(harness, 'create token t from user u');
  expect(tokenOwner(token)).toBe('u');
  const canLogIn = async (): Promise<boolean> =>
    mnode.authenticate('u', token).then(
      ({ name }) => name === 'u' && mnode.peekUser!('u', token) !== undefined,
      () => mnode.peekUser!('u', token) !== undefined,
    );
  expect(await canLogIn()).toBe(true);
  await expect(mnode.authenticate('root', token)).rejects.toMatchObject({ code: 3 });
  await expect(mnode.authenticate('u', `${token.slice(0, -1)}~`)).rejects.toMatchObject({
    code: 3,
  });
  await responseOf(mnode, 'alter token t enable 0');
  expect(await canLogIn()).toBe(false);
  await responseOf(mnode, 'alter token t enable 1');
  expect(await canLogIn()).toBe(true);
  await responseOf(mnode, "alter user u pass 'y'");
  expect(await canLogIn()).toBe(true);
  await responseOf(mnode, 'drop token t');
  expect(await canLogIn()).toBe(false);
  const second = await newToken(harness, 'create token t from user u');
  await responseOf(mnode, 'drop user u');
  await responseOf(mnode, "create user u pass 'x'");
  await expect(mnode.authenticate('u', second)).rejects.toMatchObject({ code: 3 });
});

test('a token survives a restart and expires, even if it is cached', async () => {
  const harness = await withUser();
  const { fs, vnodes, clock } = harness;
  const token = await newToken(harness, 'create token t from user u ttl 2 days');
  await harness.mnode.close();
  const { mnode } = await openHarness({ fs, vnodes, clock });
  clock.advance(2 * 86_400_000 - 1000);
  expect(await mnode.authenticate('u', token)).toMatchObject({ name: 'u' });
  clock.advance(31_000);
  expect(mnode.peekUser!('u', token)).toBeUndefined();
  await expect(mnode.authenticate('u', token)).rejects.toMatchObject({ code: 3 });
  await responseOf(mnode, 'alter token t ttl 0');
  clock.advance(365 * 86_400_000);
  expect(await mnode.authenticate('u', token)).toMatchObject({ name: 'u' });
});

test('only root creates tokens, their names are unique in the cluster, and show tokens hides the secret', async () => {
  const harness = await withUser();
  const { mnode } = harness;
  const asUser = { ...rootSession, user: 'u' };
  for (const sql of ['create token t from user u', 'drop token if exists t'])
    expect(await responseOf(mnode, sql, asUser), sql).toMatchObject({ code: 771 });
  const token = await newToken(harness, 'create token t from user u');
  expect(await responseOf(mnode, 'create token if not exists t from user root')).toMatchObject({
    status: 'succ',
    head: ['affected_rows'],
  });
  for (const sql of [
    'create token t from user root',
    `create token ${'x'.repeat(32)} from user u`,
    'create token t2 from user u ttl 36501',
    'alter token none enable 0',
  ])
    expect((await responseOf(mnode, sql)).code, sql).toBe(512);
  const { data } = await responseOf(mnode, 'show tokens', asUser);
  expect(data?.map((row) => row.slice(0, 3))).toEqual([['t', 'u', 1]]);
  expect(JSON.stringify(data)).not.toContain(token);
  for (let i = 1; i < 100; i++) await newToken(harness, `create token t${i} from user u`);
  expect((await responseOf(mnode, 'create token t100 from user u')).code).toBe(512);
});
