import { startDnode } from '@tdnode/testcluster';
import { expect, onTestFinished, test } from 'vitest';
import { SocketClient } from './websocket-client.ts';

test('httpEnableRecordSql logs statements without their passwords', async () => {
  const dnode = await startDnode({ httpEnableRecordSql: 1 });
  const client = await SocketClient.open(dnode.rest);
  onTestFinished(() => client.close());
  await client.request('conn', { user: 'root', password: 'taosdata' });
  await client.request('query', { sql: 'select 41' });
  await client.request('query', { sql: "create user ann pass 'typed-Secret1'" });
  expect(dnode.log.text).toContain('user:root sql:select 41');
  expect(dnode.log.text).toContain('user:root sql:create user (');
  expect(dnode.log.text).not.toContain('Secret1');
});
