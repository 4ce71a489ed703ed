import { CorruptionError, silentLogger } from '@tdnode/common';
import { DamagedRecordError } from '@tdnode/wal';
import { expect, test } from 'vitest';
import type { PeerView } from '../core/core.ts';
import type { Role } from '../core/types.ts';
import { Damage } from './damage.ts';

const PATIENCE_TICKS = 30;
const damage = new DamagedRecordError('wal/1.log', { offset: 96, version: 7 }, 'wrong checksum');

function peer(id: number, role: Role, matched: number): PeerView {
  return { id, role, matched, progress: 'stream', inFlightBytes: 0 };
}

/** Returns a function that ticks the handler of a leader whose log ends at version 9. */
function ask(peers: readonly PeerView[], commit: number): () => number | undefined {
  const watch = new Damage({ logger: silentLogger, vgId: 2 });
  const core = { role: 'master' as const, peers, commit, refusal: () => undefined };
  return () => watch.heir(damage, core, 9);
}

function repeat(times: number, work: () => unknown): void {
  for (let i = 0; i < times; i++) expect(work()).toBeUndefined();
}

test('transfers leadership to the most up-to-date follower', () => {
  const peers = [peer(2, 'slave', 6), peer(3, 'slave', 8), peer(4, 'syncing', 9)];
  expect(ask(peers, 6)()).toBe(3);
});

test('retries the transfer periodically while the damage remains', () => {
  const asked = ask([peer(3, 'slave', 9)], 9);
  expect(asked()).toBe(3);
  const later = Array.from({ length: 2 * PATIENCE_TICKS }, asked).slice(PATIENCE_TICKS);
  expect(later.filter((heir) => heir !== undefined)).toEqual([3]);
});

test('stops and reports the versions if an uncommitted record is on no other replica', () => {
  const asked = ask([peer(2, 'slave', 6), peer(3, 'syncing', 0)], 6);
  repeat(PATIENCE_TICKS, asked);
  expect(asked).toThrow(CorruptionError);
  expect(asked).toThrow('no other replica has versions 7 to 9');
});

test('keeps running if an offline replica may have the record, or if it is committed', () => {
  repeat(3 * PATIENCE_TICKS, ask([peer(2, 'slave', 6), peer(3, 'offline', 0)], 6));
  repeat(3 * PATIENCE_TICKS, ask([peer(2, 'slave', 6), peer(3, 'slave', 6)], 7));
});
