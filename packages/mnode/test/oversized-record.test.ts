import { silentLogger, systemClock } from '@tdnode/common';
import { MAX_FRAME_BYTES } from '@tdnode/sync';
import { startCluster } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { Log, firstLogVersion, visitIntactRecords } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../src/config.ts';
import { BATCH, BatchEncoder } from '../src/sdb/batch.ts';

const WAL = '/data/mnode/wal';

/** Appends what release 0.6.0 could log: a batch that is too large for a live frame. It creates `large`. */
function appendOversized(fs) {
  const { bytes, length } = new BatchEncoder().encode([
    { kind: 'putDb', name: 'large', created: 1, options: defaultMnodeConfig.dbDefaults },
    { kind: 'setComment', db: 'large', uid: 1, comment: 'x'.repeat(MAX_FRAME_BYTES) },
    { kind: 'setComment', db: 'large', uid: 1, comment: '' },
  ]);
  let lastTerm = 0;
  visitIntactRecords(fs, WAL, ({ term }) => (lastTerm = term));
  const flushedVersion = firstLogVersion(fs, WAL) - 1;
  const log = Log.open(fs, WAL, { clock: systemClock, logger: silentLogger, flushedVersion });
  log.term = lastTerm;
  log.beginBatch();
  log.add(bytes, 0, length, BATCH);
  log.writeBatch();
  log.sync();
  log.close();
}

test('mnodes whose WAL ends with a record above the limit of a frame start again', async () => {
  // On a busy machine, sending the record blocks its leader for a second, which would depose it.
  const settings = { numOfMnodes: 3, electionTimeout: 5000 };
  const { dnodes } = await startCluster({ dnodes: 3, settings });
  const leader = dnodes.find(({ core }) => core.dnode.mnode.local?.isLeader === true);
  const [second, third] = dnodes.filter((dnode) => dnode !== leader);
  await Promise.all(dnodes.map((dnode) => dnode.kill()));
  appendOversized(leader.fs);
  // Of these two, only the one with the longer WAL can be elected.
  await Promise.all([leader.start(), second.start()]);
  await until(async () => (await second.sql('create database if not exists d')).status === 'succ');
  await third.start();
  await leader.kill();
  // The remaining two are a majority only if both have the record.
  await until(async () => (await third.sql('create database if not exists e')).status === 'succ');
  const names = (await sql(third, 'show databases')).map(([name]) => name);
  expect(names.toSorted()).toEqual(['d', 'e', 'large']);
});
