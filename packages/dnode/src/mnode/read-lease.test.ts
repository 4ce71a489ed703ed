import { NO_POSITION, READ_LEASE_MS } from '@tdnode/contracts';
import { yieldToEventLoop } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ReadLease } from './read-lease.ts';

const GRANT = {
  readNews: { epoch: 'e', sequence: 0, changes: [], isReset: true },
  lagging: [],
  leaseMs: READ_LEASE_MS,
};

/** A thread whose confirmations are answered by `respond`, in the order of their sending. */
function holder() {
  const clock = new ManualClock();
  const sent = [];
  const remote = { confirm: () => new Promise((resolve) => sent.push(resolve)) };
  const lease = new ReadLease({ clock, remote, notReady: () => undefined });
  const respond = (grant = GRANT) => {
    sent.shift()(grant);
    return yieldToEventLoop();
  };
  return { clock, sent, lease, respond };
}

/** A new leader beside dnode 2, which answers no recall. */
function leader(mnode = {}) {
  const clock = new ManualClock();
  const cachesOf = () => ({ invalidate: () => Promise.reject(new Error('refused')) });
  const lease = new ReadLease({ clock, cachesOf });
  let onChange;
  lease.setLocal({
    hasLease: true,
    otherDnodes: () => [2],
    laggingDatabases: () => [],
    onOutdated: (listener) => void (onChange = listener),
    ...mnode,
  });
  const isRecallingAfter = async (ms) => {
    clock.advance(ms);
    await yieldToEventLoop();
    return lease.granted.isRecalling;
  };
  return { clock, lease, isRecallingAfter, change: () => onChange([]) };
}

test('a lease counts from the sending of its request', async () => {
  const { clock, lease, respond } = holder();
  void lease.confirm();
  clock.advance(READ_LEASE_MS - 1);
  await respond();
  expect(lease.isCurrent).toBe(true);
  expect(lease.grant({}, NO_POSITION).leaseMs).toBe(1);
  clock.advance(1);
  expect(lease.isCurrent).toBe(false);
});

test('a lease that its recall has overtaken serves only the select that asked', async () => {
  const { sent, lease, respond } = holder();
  const served = [];
  void lease.confirm().then(() => served.push('first'));
  lease.recall();
  for (const name of ['second', 'third']) void lease.confirm().then(() => served.push(name));
  await respond();
  expect([served, sent.length]).toEqual([['first'], 1]);
  await respond({ ...GRANT, leaseMs: 0 });
  expect([served, sent.length]).toEqual([['first', 'second', 'third'], 0]);
});

test('a new leader answers the confirmation that it sent as a follower', async () => {
  const { lease, respond } = holder();
  const served = [];
  void lease.confirm().then(() => served.push('select'));
  lease.setLocal({
    hasLease: false,
    awaitLease: async () => {},
    onOutdated: () => () => {},
    otherDnodes: () => [],
  });
  // The last leader redirects the request to this dnode, whose handler confirms before it responds.
  void lease.confirm().then(() => respond());
  await yieldToEventLoop();
  expect(served).toEqual(['select']);
});

test('a silent dnode is waited for once, also by a leader that has granted it nothing', async () => {
  const { isRecallingAfter, change } = leader();
  expect(await isRecallingAfter(READ_LEASE_MS)).toBe(true);
  expect(await isRecallingAfter(100)).toBe(false);
  change();
  expect(await isRecallingAfter(0)).toBe(false);
});

test('no lease is granted during a flood of changes', () => {
  const { clock, lease, change } = leader();
  for (let i = 0; i < 100; i++) change();
  expect(lease.grant(2, NO_POSITION).leaseMs).toBe(0);
  for (let i = 0; i < 10; i++) {
    clock.advance(100);
    change();
  }
  expect(lease.grant(2, NO_POSITION).leaseMs).toBe(READ_LEASE_MS);
});

test("the last leader's host is waited for only as long as an earlier lease could last", async () => {
  const after = (knownMs: number, more = {}) =>
    leader({ predecessor: { id: 2, knownMs }, ...more });
  expect(await after(READ_LEASE_MS).isRecallingAfter(0)).toBe(false);
  const recent = after(READ_LEASE_MS - 100);
  expect(await recent.isRecallingAfter(100)).toBe(true);
  expect(await recent.isRecallingAfter(100)).toBe(false);
  const more = { otherDnodes: () => [2, 3] };
  expect(await after(READ_LEASE_MS, more).isRecallingAfter(READ_LEASE_MS)).toBe(true);
});

test.each([
  [150, 150],
  [Infinity, READ_LEASE_MS],
])('with %d ms of its own lease left, a leader grants its workers %d ms', (leaseMs, granted) => {
  const { lease } = leader({ leaseMs });
  expect(lease.grant({}, NO_POSITION).leaseMs).toBe(granted);
  expect(lease.grant(2, NO_POSITION).leaseMs).toBe(READ_LEASE_MS);
});
