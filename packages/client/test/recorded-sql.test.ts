import { startDnode } from '@tdnode/testcluster';
import { expect, test } from 'vitest';
import { connect } from '../src/api/connect.ts';

test.each([0, 1])('the log with httpEnableRecordSql %i', async (httpEnableRecordSql) => {
  const dnode = await startDnode({ httpEnableRecordSql });
  const db = await connect(dnode.rest, { user: 'root', password: 'taosdata' });
  await db.query('select 41');
  await db.query('select ?', ['bound-Secret1']);
  await db.execute("alter user root pass 'typed-Secret1'");
  await db.close();
  const recorded = dnode.log.lines.flatMap((line) => line.split(' HTP user:root sql:').slice(1));
  const statements = [
    'select 41',
    'select ?',
    'alter user (36 bytes, omitted: it may hold a password)',
  ];
  expect(recorded).toEqual(httpEnableRecordSql === 1 ? statements : []);
  expect(dnode.log.text).not.toContain('Secret1');
});
