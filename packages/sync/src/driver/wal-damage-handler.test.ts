import { CorruptionError, silentLogger } from '@tdnode/common';
import { DamagedRecordError } from '@tdnode/wal';
import { expect, test } from 'vitest';
import type { PeerView } from '../core/core.ts';
import type { Role } from '../core/types.ts';
import { WalDamageHandler } from './wal-damage-handler.ts';

const TRANSFER_TIMEOUT_TICKS = 30;
const damage = new DamagedRecordError('wal/1.log', { offset: 96, version: 7 }, 'wrong checksum');

function peer(id: number, role: Role, matched: number): PeerView {
  return { id, role, matched, progress: 'stream', inFlightBytes: 0 };
}

/** Returns a function that ticks the handler of a leader whose log ends at version 9. */
function ticker(peers: readonly PeerView[], commit: number): () => number | undefined {
  const watch = new WalDamageHandler({ logger: silentLogger, vgId: 2 });
  const core = { role: 'master' as const, peers, commit, refusal: () => undefined };
  return () => watch.tick(damage, core, 9);
}

function repeat(times: number, work: () => unknown): void {
  for (let i = 0; i < times; i++) expect(work()).toBeUndefined();
}

test('transfers leadership to the most up-to-date follower', () => {
  const peers = [peer(2, 'slave', 6), peer(3, 'slave', 8), peer(4, 'syncing', 9)];
  expect(ticker(peers, 6)()).toBe(3);
});

test('retries the transfer periodically while the damage remains', () => {
  const tick = ticker([peer(3, 'slave', 9)], 9);
  expect(tick()).toBe(3);
  const later = Array.from({ length: 2 * TRANSFER_TIMEOUT_TICKS }, tick).slice(
    TRANSFER_TIMEOUT_TICKS,
  );
  expect(later.filter((target) => target !== undefined)).toEqual([3]);
});

test('stops and reports the versions if an uncommitted record is on no other replica', () => {
  const tick = ticker([peer(2, 'slave', 6), peer(3, 'syncing', 0)], 6);
  repeat(TRANSFER_TIMEOUT_TICKS, tick);
  expect(tick).toThrow(CorruptionError);
  expect(tick).toThrow('no other replica has versions 7 to 9');
});

test('keeps running if an offline replica may have the record, or if it is committed', () => {
  repeat(3 * TRANSFER_TIMEOUT_TICKS, ticker([peer(2, 'slave', 6), peer(3, 'offline', 0)], 6));
  repeat(3 * TRANSFER_TIMEOUT_TICKS, ticker([peer(2, 'slave', 6), peer(3, 'slave', 6)], 7));
});
