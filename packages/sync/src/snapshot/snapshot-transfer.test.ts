/** Tests the cleanup after snapshot transfers that do not complete normally. */
import { seededRandom, silentLogger, type FileSystem } from '@tdnode/common';
import { FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import type { StateMachine } from '../driver/state-machine.ts';
import { decodeSnapshotFrame, encodeSnapshotFrame } from './frames.ts';
import { SnapshotTransfer, type SnapshotTransferServices } from './snapshot-transfer.ts';

const VG_ID = 2;
const SELF = 1;
const SOURCE = 3;

const snapshotMeta = {
  version: 9,
  term: 1,
  config: { version: 0, config: { voters: [SELF, SOURCE], learners: [], arbitrator: false } },
};

const own = { name: 'tsdb/own.seg', size: 0, crc: 0 };
const OFFER = encodeSnapshotFrame(VG_ID, {
  kind: 'offer',
  from: SOURCE,
  to: SELF,
  term: 1,
  offerId: 65_537,
  snapshotMeta,
  time: 0,
  files: [own, { name: 'tsdb/other.seg', size: 10, crc: 5 }],
});

/** A follower that has one of the two offered files and never receives the other. */
function follower(
  fs: FileSystem,
  logger = silentLogger,
  more: Partial<SnapshotTransferServices> = {},
): SnapshotTransfer {
  fs.open('/own.seg', 'create').close();
  const machine = { stagingFolder: '/restore', keptFiles: () => [{ ...own, path: '/own.seg' }] };
  return new SnapshotTransfer({
    vgId: VG_ID,
    id: SELF,
    fs,
    logger,
    machine: machine as unknown as StateMachine,
    send: () => {},
    snapshotMetaAt: () => snapshotMeta,
    lastTime: () => 0,
    term: () => 1,
    wants: () => true,
    install: () => expect.unreachable(),
    random: seededRandom(1),
    peers: () => [SOURCE],
    isLeader: () => false,
    sent: () => {},
    ...more,
  });
}

test('staged files are kept for the next offer, and removed if none comes', () => {
  const fs = new MemoryFileSystem();
  const transfer = follower(fs);
  transfer.receive(OFFER);
  for (let i = 0; i < 1000; i++) transfer.tick();
  expect(fs.list('/restore')).toHaveLength(2);
  for (let i = 0; i < 6000; i++) transfer.tick();
  expect(fs.exists('/restore')).toBe(false);
  expect(fs.list('/')).toEqual(['own.seg']);
});

test('a full disk is retried periodically, not on every offer', () => {
  const fs = new FaultyFileSystem(new MemoryFileSystem());
  const errors: string[] = [];
  const error = (_module: string, text: string): void => void errors.push(text);
  const transfer = follower(fs, { ...silentLogger, error });
  fs.fail({ operation: 'create', code: 'ENOSPC', times: Infinity });
  for (let i = 0; i < 1000; i++) {
    transfer.receive(OFFER);
    transfer.tick();
  }
  expect(errors).toHaveLength(10);
  expect(errors[0]).toContain('do not fit');
});

test('files that are being sent are released before a snapshot replaces them', () => {
  const events: string[] = [];
  const files = { version: 3, files: [], release: () => void events.push('release') };
  const machine = { stagingFolder: '/restore', openSnapshot: () => files };
  const transfer = follower(new MemoryFileSystem(), silentLogger, {
    machine: machine as unknown as StateMachine,
    install: () => void events.push('install'),
  });
  transfer.offer(2);
  const head = { from: SOURCE, to: SELF, term: 1, offerId: 65_537 };
  transfer.receive(
    encodeSnapshotFrame(VG_ID, { kind: 'offer', ...head, snapshotMeta, time: 0, files: [] }),
  );
  expect(events).toEqual(['release', 'install']);
});

/** A follower whose machine is still reading a complete snapshot. */
function preparing() {
  const events: string[] = [];
  const prepared = {
    isReady: false,
    install: () => void events.push('install'),
    cancel: () => void events.push('cancel'),
  };
  const head = { from: SOURCE, to: SELF, term: 1, offerId: 65_537 };
  const state = { isWanted: true };
  const machine = { stagingFolder: '/restore', prepareInstall: () => prepared };
  const transfer = follower(new MemoryFileSystem(), silentLogger, {
    machine: machine as unknown as StateMachine,
    wants: () => state.isWanted,
    install: (one) => one.install(),
    send: (_to, [frame]) => void events.push(decodeSnapshotFrame(frame, VG_ID).kind),
  });
  const receive = (body) => transfer.receive(encodeSnapshotFrame(VG_ID, { ...head, ...body }));
  receive({ kind: 'offer', snapshotMeta, time: 0, files: [] });
  return { transfer, prepared, state, events, receive };
}

test('the sender is kept waiting for as long as the machine reads the snapshot', () => {
  const { transfer, prepared, events, receive } = preparing();
  for (let tick = 0; tick < 500; tick++) {
    transfer.tick();
    expect(events.splice(0)).toEqual(['request']);
    receive({ kind: 'chunk', file: 0, offset: 0, bytes: new Uint8Array(0) });
  }
  prepared.isReady = true;
  transfer.tick();
  expect(events).toEqual(['cancel', 'install', 'done']);
});

test('the reading is cancelled if the log catches up, or the replica closes', () => {
  const caughtUp = preparing();
  caughtUp.state.isWanted = false;
  caughtUp.transfer.tick();
  expect(caughtUp.events).toEqual(['request', 'cancel', 'done']);
  const closed = preparing();
  closed.transfer.close();
  expect(closed.events).toEqual(['cancel']);
});
