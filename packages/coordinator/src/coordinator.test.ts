import { silentLogger, systemClock, timeZone } from '@tdnode/common';
import { BUILD_LEVEL, type MnodeService, type VnodeService } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { Audit } from './access/audit.ts';
import { Coordinator } from './coordinator.ts';

function coordinatorOf(mnode: Partial<MnodeService>, audit?: Audit): Coordinator {
  return new Coordinator({
    featureLevel: () => BUILD_LEVEL,
    mnode: mnode as MnodeService,
    audit,
    vnodes: {} as VnodeService,
    clock: systemClock,
    zone: () => timeZone('UTC'),
    dialect: () => 2,
    version: '2.1.2.0',
    maxSqlLength: 2 ** 20,
    keepColumnName: false,
    queryMemoryBytes: 2 ** 20,
  });
}

test('a short statement does not wait for all long ones that came before it', async () => {
  const begun: string[] = [];
  const mnode: Partial<MnodeService> = {
    onChange: () => () => undefined,
    execute: async (text) => {
      begun.push(text.startsWith('create database d') ? 'short' : 'long');
      return { kind: 'affected', rows: 0 };
    },
  };
  const coordinator = coordinatorOf(mnode);
  const execute = (sql: string): Promise<unknown> =>
    coordinator.execute(Buffer.from(sql), {
      user: 'root',
      dialect: 2,
      password: 'x',
      pathDb: undefined,
      signal: undefined,
      clientAddress: '127.0.0.1:1',
    });
  const tables = Array.from(
    { length: 600 },
    (_, i) => `if not exists d.t${i} using d.m tags (${i})`,
  );
  const long = Array.from({ length: 5 }, () => execute(`create table ${tables.join(' ')}`));
  await new Promise((resolve) => setImmediate(resolve));
  await execute('create database d');
  expect(begun.indexOf('short')).toBeLessThan(3);
  await Promise.all(long);
  expect(begun).toHaveLength(6);
});

test.each([
  ['name', `a${' '.repeat(1_000_000)}b`, 'wrong'],
  ['name', '温'.repeat(65), 'wrong'],
  ['password', 'root', 'x'.repeat(1_000_000)],
])('a login with an overlong %s is refused without the mnode', async (what, user, password) => {
  const lines: string[] = [];
  const logger = { ...silentLogger, warn: (_: string, text: string) => void lines.push(text) };
  const coordinator = coordinatorOf({ onChange: () => () => {} }, new Audit(logger, systemClock));
  const client = { address: '10.0.0.1:1', isGone: () => false };
  const error = await coordinator.authenticate(user, password, client).catch((cause) => cause);
  expect(error.code).toBe(3);
  const max = what === 'name' ? 64 : 255;
  expect(error.detail).toMatch(
    new RegExp(`^the ${what} of user ".{4,65}" has more than ${max} `, 'u'),
  );
  expect(lines).toEqual([expect.stringMatching(/^a login from .* refused: user ".{4,65}"$/u)]);
});

test('a database with capitals in the URL keeps the computed properties of the request', async () => {
  const lines = [];
  const audit = new Audit({ ...silentLogger, info: (_, text) => lines.push(text) }, systemClock);
  const mnode = {
    onChange: () => () => {},
    database: async () => undefined,
    execute: async () => ({ kind: 'affected', rows: 0 }),
    feed: { noteUnlisted: async () => {} },
  };
  const context = {
    __proto__: { clientAddress: '10.0.0.1' },
    user: 'root',
    password: 'x',
    dialect: 2,
    pathDb: 'Power',
  };
  await coordinatorOf(mnode, audit).execute(Buffer.from('drop database d'), context);
  expect(lines).toEqual(['user root at 10.0.0.1: drop database d']);
});
