/**
 * Round-trips every message, truncates it at every byte, and ties its encoding to the protocol
 * version.
 */
import { createHash } from 'node:crypto';
import { ByteReader, ByteWriter } from '@tdnode/common';
import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES, MESSAGE_KINDS, decodeMessage, encodeMessage } from './codec.ts';
import type { Message } from './message.ts';
import { PROTOCOL_VERSION } from './version.ts';

const envelope = { from: 3, to: 0xfffffffe, term: 0xffffffff };
const BIG = 2 ** 53 - 1;
const inSync = { members: [1, 0xfffffffe], epoch: BIG, era: -1 };

const MESSAGES: readonly Message[] = [
  {
    ...envelope,
    kind: 'append',
    prevVersion: 41,
    prevTerm: 7,
    lastVersion: BIG,
    commit: 40,
    final: 39,
    terms: [
      { version: 42, term: 7 },
      { version: 43, term: 8 },
    ],
    configs: [
      { version: 42, config: { voters: [1, 2], learners: [3], arbitrator: true } },
      { version: 43, config: { voters: [1], learners: [], arbitrator: false, standby: 2 } },
    ],
  },
  {
    ...envelope,
    kind: 'appendAck',
    version: BIG,
    syncedVersion: 3,
    isRefused: true,
    hintVersion: 4,
    hintTerm: 2,
  },
  { ...envelope, kind: 'heartbeat', commit: BIG, final: 3, wanted: 4, sentVersion: 5 },
  {
    ...envelope,
    kind: 'heartbeatAck',
    lastVersion: 9,
    persistedVersion: 8,
    syncedVersion: 6,
    wanted: 5,
    sentVersion: 7,
    inSync,
  },
  {
    ...envelope,
    kind: 'vote',
    lastVersion: 3,
    lastTerm: 2,
    era: -1,
    isPreVote: true,
    isTransfer: false,
  },
  {
    ...envelope,
    kind: 'voteAck',
    isPreVote: false,
    isGranted: true,
    isCandidateBehind: true,
    inSync,
  },
  { ...envelope, kind: 'timeoutNow' },
  { ...envelope, kind: 'inSync', inSync },
  { ...envelope, kind: 'inSyncAck', inSync },
];

function bytesOf(message: Message): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  encodeMessage(writer, 17, message);
  return writer.copy();
}

test('the examples cover all kinds', () => {
  expect(MESSAGES.map(({ kind }) => kind).sort()).toEqual(Object.keys(MESSAGE_KINDS).sort());
});

test.each(MESSAGES)('$kind: round-trips, and is rejected if truncated', (message) => {
  const bytes = bytesOf(message);
  const reader = new ByteReader(bytes);
  expect(decodeMessage(reader)).toEqual({ vgId: 17, message });
  expect(reader.remaining).toBe(0);
  for (let length = 0; length < bytes.length; length++)
    expect(decodeMessage(new ByteReader(bytes.subarray(0, length)))).toBeUndefined();
});

test.each([0, 10, 63, 64, 255])('rejects unknown kind %i', (kind) => {
  const bytes = bytesOf({ ...envelope, kind: 'timeoutNow' });
  bytes[4] = kind;
  expect(bytes).toHaveLength(FRAME_HEADER_BYTES);
  expect(decodeMessage(new ByteReader(bytes))).toBeUndefined();
});

test('rejects a count that exceeds the input', () => {
  const bytes = bytesOf({
    ...(MESSAGES[0] as Message & { kind: 'append' }),
    terms: [],
    configs: [],
  });
  bytes.set([0xff, 0x7f], bytes.length - 2);
  expect(decodeMessage(new ByteReader(bytes))).toBeUndefined();
});

/** One hash per version. If the test fails, add a version to `version.ts` and its hash here. */
const HASHES: Readonly<Record<number, string>> = {
  1: '754e6e1554c3cf2d',
  2: 'b71769271219c13f',
  3: '1b604c4e31a02c0d',
};

test('the bytes change only with the version', () => {
  const hash = createHash('sha256');
  for (const message of MESSAGES) hash.update(bytesOf(message));
  expect(hash.digest('hex').slice(0, 16)).toBe(HASHES[PROTOCOL_VERSION]);
});

test('a pledge round-trips, and follows the padded message that older releases read', () => {
  const pledge = { sentTick: 12.5, durationMs: 600 };
  const heartbeat = MESSAGES.find((one) => one.kind === 'heartbeat')!;
  const ack = MESSAGES.find((one) => one.kind === 'heartbeatAck')!;
  const ofOneMember = { ...ack, inSync: { ...inSync, members: [1] } };
  for (const older of [heartbeat, ack, ofOneMember, { ...ack, isFull: true as const }]) {
    const bytes = bytesOf({ ...older, pledge });
    expect(decodeMessage(new ByteReader(bytes))?.message).toEqual({ ...older, pledge });
    expect(decodeMessage(new ByteReader(bytes.subarray(0, -16)))?.message).toEqual(older);
  }
});
