/** A batch of any size is applied whole or not at all, and no WAL record is too large to replicate. */
import { silentLogger, systemClock } from '@tdnode/common';
import { OLDEST_LEVEL, type SdbRecord } from '@tdnode/contracts';
import { MemoryFileSystem } from '@tdnode/testkit';
import { RECORD_HEADER_BYTES } from '@tdnode/wal';
import { expect, onTestFinished, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { BatchEncoder, BatchReader, MAX_LOGGED_BYTES, PART_BYTES } from './batch.ts';
import { Sdb } from './sdb.ts';

const MIB = 1024 * 1024;

/** Records of 1 MiB each. */
function comments(count: number, mib = 1): SdbRecord[] {
  const comment = 'x'.repeat(mib * MIB);
  return Array.from({ length: count }, (_, uid) => ({ kind: 'setComment', db: 'd', uid, comment }));
}

function payloadsOf(records: readonly SdbRecord[], firstVersion: number): Uint8Array[] {
  return new BatchEncoder()
    .encodeInParts(records, firstVersion)
    .map(({ bytes, length }) => bytes.subarray(RECORD_HEADER_BYTES, RECORD_HEADER_BYTES + length));
}

function open(fs: MemoryFileSystem): Sdb {
  return new Sdb({ fs, dir: '/mnode', clock: systemClock, logger: silentLogger, dnodeId: 1 });
}

async function openWithDatabase(fs = new MemoryFileSystem()): Promise<Sdb> {
  const sdb = open(fs);
  await sdb.propose([{ kind: 'setFeatureLevel', level: OLDEST_LEVEL }]);
  await sdb.propose([
    { kind: 'putDb', name: 'd', created: 1, options: defaultMnodeConfig.dbDefaults },
  ]);
  return sdb;
}

test('a small batch has the same bytes as in earlier releases', () => {
  const encoder = new BatchEncoder();
  const records = comments(3);
  const [only, ...others] = encoder.encodeInParts(records, 7);
  expect(others).toEqual([]);
  expect(Buffer.compare(only!.bytes, encoder.encode(records).bytes)).toBe(0);
});

test('a large batch is read at its last part, even if the buffers of the others were reused', () => {
  const records = [
    ...comments(10),
    { kind: 'putTables', db: 'd', rows: Uint8Array.of(1, 2, 3) } as const,
  ];
  const payloads = payloadsOf(records, 7);
  expect(payloads.map(({ length }) => length <= PART_BYTES)).toEqual(Array(5).fill(true));
  const reader = new BatchReader();
  for (const payload of payloads.slice(0, -1)) {
    expect(reader.read(payload)).toEqual([]);
    payload.fill(0);
  }
  expect(reader.read(payloads.at(-1)!)).toEqual(records);
});

test('the parts that a lost leader has left are never applied', () => {
  const lost = payloadsOf(comments(10), 7).slice(0, 2);
  const small: SdbRecord[] = [{ kind: 'dropUser', name: 'u' }];
  for (const next of [small, comments(5)]) {
    const reader = new BatchReader();
    const read = [...lost, ...payloadsOf(next, 10)].flatMap((payload) => reader.read(payload));
    expect(read).toEqual(next);
  }
});

test('a batch above the limit of a WAL record is logged, and replayed after a restart', async () => {
  const fs = new MemoryFileSystem();
  const sdb = await openWithDatabase(fs);
  await sdb.propose(comments(50));
  sdb.close();
  const reopened = open(fs);
  onTestFinished(() => reopened.close());
  expect(reopened.state.dbs.get('d')!.comments.size).toBe(50);
});

test('a record that is too large to replicate changes nothing', async () => {
  const sdb = await openWithDatabase();
  onTestFinished(() => sdb.close());
  const { version } = sdb;
  await expect(sdb.propose(comments(1, MAX_LOGGED_BYTES / MIB))).rejects.toMatchObject({
    detail: expect.stringContaining('at most 47 MiB; nothing changed'),
  });
  expect([sdb.version, sdb.state.dbs.get('d')!.comments.size]).toEqual([version, 0]);
  await sdb.propose(comments(1));
  expect(sdb.state.dbs.get('d')!.comments.size).toBe(1);
});
