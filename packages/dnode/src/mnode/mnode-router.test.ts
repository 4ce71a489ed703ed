/** Tests which mnode receives a call, and how calls are retried after a leader change. */
import type { MnodeClient } from '@tdnode/client';
import { ErrorCode, TaosError } from '@tdnode/common';
import { RedirectError, type AdminResult } from '@tdnode/contracts';
import type { Mnode } from '@tdnode/mnode';
import { expect, test } from 'vitest';
import { MnodeRouter } from './mnode-router.ts';
import { localLeaderSource } from '../serve/serve-mnode.ts';

const session = { user: 'root', db: undefined, timezone: 'UTC', dialect: 2 };
const affected: AdminResult = { kind: 'affected', rows: 0 };

/** Returns a router, and a record of the calls that each mnode received. */
function routerOf(answer: AdminResult = affected): {
  readonly router: MnodeRouter;
  readonly asked: string[];
  readonly leader: (error?: Error) => void;
} {
  const asked: string[] = [];
  const remote = {
    execute: async (sql: string) => (asked.push(`remote ${sql}`), answer),
    onChange: () => () => {},
    close: () => {},
  } as unknown as MnodeClient;
  const router = new MnodeRouter({
    remote,
    notReady: () => undefined,
  });
  const leader = (error?: Error): void => {
    const local = {
      execute: async (sql: string) => {
        asked.push(`local ${sql}`);
        if (error !== undefined) throw error;
        return answer;
      },
      onChange: () => () => {},
      onOutdated: () => () => {},
      otherDnodes: () => [],
    } as unknown as Mnode;
    router.setLocal(local);
  };
  return { router, asked, leader };
}

test('calls go to the local mnode while it is the leader', async () => {
  const { router, asked, leader } = routerOf();
  await router.execute('a', session);
  leader();
  await router.execute('b', session);
  router.setLocal(undefined);
  await router.execute('c', session);
  expect(asked).toEqual(['remote a', 'local b', 'remote c']);
});

test.each([
  new RedirectError(['h2:6030']),
  new TaosError(ErrorCode.MND_NOT_READY, undefined, { detail: 'no master at the moment' }),
])('a call that a deposed leader fails with $code is retried remotely', async (error) => {
  const { router, asked, leader } = routerOf();
  leader(error);
  expect(await router.execute('a', session)).toEqual(affected);
  expect(asked).toEqual(['local a', 'remote a']);
});

test('a statement that may have been applied is retried only if it is idempotent', async () => {
  const { router, asked, leader } = routerOf();
  leader(new TaosError(ErrorCode.MND_ACTION_IN_PROGRESS));
  await expect(router.execute('create database d', session)).rejects.toMatchObject({
    code: ErrorCode.MND_ACTION_IN_PROGRESS,
  });
  await router.execute('create database if not exists d', session);
  expect(asked).toEqual([
    'local create database d',
    'local create database if not exists d',
    'remote create database if not exists d',
  ]);
});

test('a call from another dnode is never forwarded', async () => {
  const { router, asked, leader } = routerOf();
  const execute = async (sql: string) =>
    localLeaderSource(router, () => {})
      .current()
      .execute(sql, session);
  await expect(execute('a')).rejects.toMatchObject({ code: ErrorCode.MND_NOT_READY });
  leader(new TaosError(ErrorCode.MND_NOT_READY));
  await expect(execute('b')).rejects.toMatchObject({ code: ErrorCode.MND_NOT_READY });
  expect(asked).toEqual(['local b']);
});

test('other errors reach the client, and a closed router does not retry', async () => {
  const { router, asked, leader } = routerOf();
  leader(new TaosError(ErrorCode.MND_DB_ALREADY_EXIST));
  await expect(router.execute('a', session)).rejects.toMatchObject({
    code: ErrorCode.MND_DB_ALREADY_EXIST,
  });
  leader(new RedirectError(['h2:6030']));
  router.close();
  await expect(router.execute('b', session)).rejects.toThrow(RedirectError);
  expect(asked).toEqual(['local a', 'local b']);
});
