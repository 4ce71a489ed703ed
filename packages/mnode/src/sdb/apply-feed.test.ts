import { decodeRecord, encodeRecord, type SdbRecord } from '@tdnode/contracts';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { applyRecord } from './apply.ts';
import { readCheckpoint } from './checkpoint.ts';
import { encodeCheckpoint } from '../testing/encode-checkpoint.ts';
import { emptyState } from './state.ts';

const db = 'd';
const topic = {
  uid: 9,
  sourceUid: 3,
  user: 'root',
  timezone: 'UTC',
  dialect: 3,
  created: 5,
  sql: 'é',
} as const;
const group = { db, topic: 't', reader: 'g', completeBefore: NaN };
const history = { time: 5, checksum: 2 ** 32 - 1, skipped: [[3, 8]] } as const;
const stream = { uid: 7, user: 'root', db, timezone: 'UTC', created: 1, sql: 'select' };

const records: readonly SdbRecord[] = [
  { kind: 'putDb', name: db, created: 1, options: defaultMnodeConfig.dbDefaults },
  { kind: 'setFeedKeep', db, keep: { ms: 1000, bytes: 0 } },
  { kind: 'putTopic', db, topic: { ...topic, name: 't' } },
  { kind: 'putTopic', db, topic: { ...topic, name: 'gone' } },
  { kind: 'dropTopic', db, name: 'gone' },
  {
    kind: 'putOffsets',
    ...group,
    offsets: [
      [2, 10],
      [3, 2 ** 40],
    ],
  },
  { kind: 'putOffsets', ...group, offsets: [[2, 11, history]] },
  { kind: 'putOffsets', ...group, reader: 'gone', offsets: [] },
  { kind: 'dropReader', db, topic: 't', reader: 'gone' },
  { kind: 'putOffsets', db, topic: '', reader: '7', offsets: [[2, Infinity]], completeBefore: -5 },
  { kind: 'putStream', db, stream },
  { kind: 'setStreamOptions', db, uid: 7, options: { name: 's', fillsHistory: true } },
  {
    kind: 'setStreamOptions',
    db,
    uid: 7,
    options: { name: 's', fillsHistory: false, watermarkMs: 0 },
  },
];

test.each(records.slice(1))('$kind round-trips', (record) => {
  expect(decodeRecord(encodeRecord(record))).toEqual(record);
});

test('a checkpoint has the topics, merged offsets and stream options', () => {
  const state = emptyState();
  for (const record of records) applyRecord(state, record);
  const fs = new MemoryFileSystem();
  fs.makeFolder('/m');
  fs.open('/m/checkpoint', 'create').write(encodeCheckpoint(state, 1), 0);
  const { feed, streams } = readCheckpoint(fs, '/m').state.dbs.get(db)!;
  const positions = new Map([
    [2, { offset: 11, history }],
    [3, { offset: 2 ** 40 }],
  ]);
  expect(feed).toEqual({
    keep: { ms: 1000, bytes: 0 },
    inflows: new Map(),
    pipeNotes: new Map(),
    copies: new Map(),
    removals: new Map(),
    topics: new Map([
      [
        't',
        {
          definition: { ...topic, name: 't' },
          groups: new Map([['g', { positions, completeBefore: NaN }]]),
        },
      ],
    ]),
    streams: new Map([
      [7, { positions: new Map([[2, { offset: Infinity }]]), completeBefore: -5 }],
    ]),
  });
  expect(streams.get(7)?.options).toEqual({ name: 's', fillsHistory: false, watermarkMs: 0 });
});
