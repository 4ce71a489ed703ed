import { CACHE_LEASE_MS } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { CacheLeases } from './cache-leases.ts';

test('a lease of an earlier leader, or of an unnamed dnode, counts for every dnode', () => {
  const clock = new ManualClock();
  const leases = new CacheLeases({ hasLease: true }, clock);
  const holders = (): number[] => [2, 3].filter((id) => leases.remainingMs(id) > 0);
  clock.advance(CACHE_LEASE_MS);
  expect(holders()).toEqual([2, 3]);
  clock.advance(leases.grant(2));
  expect(holders()).toEqual([2]);
  clock.advance(leases.grant(undefined));
  expect(holders()).toEqual([2, 3]);
  clock.advance(1000);
  expect(holders()).toEqual([]);
});

test('a leader that may be deposed passes on only the rest of its own lease', () => {
  const clock = new ManualClock();
  const sdb = { hasLease: true };
  const leases = new CacheLeases(sdb, clock);
  expect(leases.hasOwn()).toBe(true);
  sdb.hasLease = false;
  clock.advance(CACHE_LEASE_MS - 10);
  expect([leases.hasOwn(), leases.grant(2)]).toEqual([true, 10]);
  clock.advance(10);
  expect([leases.hasOwn(), leases.grant(2)]).toEqual([false, 0]);
});
