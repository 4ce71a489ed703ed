/** Long statements that come at once are begun one a turn: short ones go between them. */
import { systemClock } from '@tdnode/common';
import type { MnodeService, VnodeService } from '@tdnode/rpc';
import { expect, test } from 'vitest';
import { Coordinator } from './coordinator.ts';

test('a short statement does not wait for all long ones that came before it', async () => {
  const begun: string[] = [];
  const mnode: Partial<MnodeService> = {
    onChange: () => () => undefined,
    execute: async (text) => {
      begun.push(text.startsWith('create database d') ? 'short' : 'long');
      return { kind: 'affected', rows: 0 };
    },
  };
  const coordinator = new Coordinator({
    mnode: mnode as MnodeService,
    vnodes: {} as VnodeService,
    clock: systemClock,
    timezone: 'UTC',
    dialect: 2,
    version: '2.1.2.0',
    maxSqlLength: 2 ** 20,
    keepColumnName: false,
    queryMemoryBytes: 2 ** 20,
  });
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
