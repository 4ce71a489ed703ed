import { ManualRest } from '@tdnode/testcluster';
import { expect, onTestFinished, test } from 'vitest';
import { SocketClient } from './websocket-client.ts';

test.each([
  { compatibleWith: 3, login: 3, table: 866 },
  { compatibleWith: 3.3, login: 0x0357, table: 0x2603 },
])('error codes with compatibleWith $compatibleWith', async ({ compatibleWith, login, table }) => {
  const server = await ManualRest.open({ compatibleWith });
  onTestFinished(() => server.close());
  await server.sql('create database p');
  const client = await SocketClient.open(server.url);
  onTestFinished(() => client.close());
  const logIn = (password: string) => client.request('conn', { user: 'root', password, db: 'p' });
  expect(await logIn('wrong')).toMatchObject({ code: login });
  await logIn('taosdata');
  expect(await client.request('query', { sql: 'select * from absent' })).toMatchObject({
    code: table,
    message: expect.stringContaining('Table does not exist'),
  });
});
