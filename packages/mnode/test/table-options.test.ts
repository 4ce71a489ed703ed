/** Comments, expiry and TIMESTAMP tags across restarts, drops and backups. Their SQL is in testdata. */
import { SqlType } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { temporaryFolder, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { SocketClient, bindMessage } from '../../websocket/test/websocket-client.ts';
import { COMMENTS, TAGS, expectFilled, fill, run } from './optioned-tables.ts';

const folder = temporaryFolder('options');
const dnode = await startDnode({ backupTarget: `file://${folder}`, maxFirstStreamCompDelay: 1000 });

test('they survive drops that are undone, a crash and a restart', async () => {
  await fill(dnode, 'r');
  await run(dnode, 'drop table r.a, r.b, r.n');
  expect(await run(dnode, 'show r.comments')).toEqual([['m', '电表']]);
  await dnode.kill();
  await dnode.start();
  for (const table of ['a', 'b', 'n']) await run(dnode, `undrop table r.${table}`);
  await run(dnode, 'drop stable r.m');
  await run(dnode, 'undrop stable r.m');
  await run(dnode, 'drop database r');
  await run(dnode, 'undrop database r');
  await dnode.stop();
  await dnode.start();
  await expectFilled(dnode, 'r');
});

test('a backup has them', async () => {
  await fill(dnode, 'k');
  await run(dnode, 'backup database k');
  await run(dnode, 'restore database k as k2');
  await expectFilled(dnode, 'k2');
  await run(dnode, 'drop table k.a');
  await run(dnode, "alter stable k.m comment 'newer'");
  await run(dnode, 'restore table k.a');
  expect(Object.fromEntries(await run(dnode, 'show k.comments'))).toEqual({
    ...Object.fromEntries(COMMENTS),
    m: 'newer',
  });
});

test('a prepared statement binds a TIMESTAMP tag as a number, as text or as a constant', async () => {
  await run(dnode, 'create database p');
  await run(
    dnode,
    'create stable p.m (ts timestamp, v int) tags (a timestamp, b timestamp, c timestamp)',
  );
  const socket = await SocketClient.open(dnode.rest);
  onTestFinished(() => socket.close());
  await socket.request('conn', { user: 'root', password: 'taosdata', db: 'p' });
  const { stmt_id } = await socket.request('stmt2_init', {});
  const sql = 'insert into ? using m tags (?, ?, 0 + 1d) values (?, ?)';
  await socket.request('stmt2_prepare', { stmt_id, sql });
  const bound = bindMessage([
    {
      name: 't',
      tags: [
        [SqlType.TIMESTAMP, 8, [1000]],
        [SqlType.BINARY, 0, ['1970-01-01 00:00:02']],
      ],
      columns: [
        [SqlType.TIMESTAMP, 8, [Date.now()]],
        [SqlType.INT, 4, [1]],
      ],
    },
  ]);
  await socket.send(9, Number(stmt_id), bound);
  expect(await socket.request('stmt2_exec', { stmt_id })).toMatchObject({ code: 0, affected: 1 });
  expect(await run(dnode, 'select a, b, c from p.m')).toEqual([
    ['1970-01-01T00:00:01.000Z', '1970-01-01T00:00:02.000Z', '1970-01-02T00:00:00.000Z'],
  ]);
});

test('a continuous query copies TIMESTAMP tags, also one that is added later', async () => {
  await fill(dnode, 's');
  await run(
    dnode,
    'create table s.r as select _wstart as wstart, max(v) as v from s.m partition by tbname interval(1m)',
  );
  await run(dnode, 'alter stable s.m add tag sold timestamp');
  await run(dnode, 'alter table s.a set tag sold = 1');
  await until(async () =>
    expect(
      await run(dnode, 'select built, sold from s.r where v = 1 and wstart < now').catch(String),
    ).toEqual([[TAGS[0]![1], '1970-01-01T00:00:00.000000001Z']]),
  );
});
