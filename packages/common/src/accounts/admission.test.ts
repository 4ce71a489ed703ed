/** The admission queue, through accounts on one or several pools. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { seededRandom } from '../index.ts';
import { Account } from './account.ts';
import { newOwner, newQueryOwner } from './owner.ts';
import { ResourcePool, type PoolCaps } from './resource-pool.ts';

const MIB = 1024 * 1024;

const opened: Account[] = [];
afterEach(() => opened.splice(0).forEach((account) => account.close()));

/** A dnode that hands out 48 of its 64 MiB freely. Each account is on a thread of its own. */
function dnode(caps: PoolCaps = {}) {
  const pool = ResourcePool.of({ queries: 64 * MIB, buffers: 64 * MIB, ...caps });
  const open = (owner = newQueryOwner('eve')): Account => {
    opened.push(new Account(new ResourcePool(pool.newThread()), owner));
    return opened.at(-1)!;
  };
  const ask = (mebibytes: number, owner = newQueryOwner('eve')) => {
    const account = open(owner);
    const turn = account.claim().wait(mebibytes * MIB);
    // Undefined if it was admitted at once.
    const outcome = turn?.then(
      () => 'admitted',
      (error) => error.detail ?? error.message,
    );
    return { account, outcome };
  };
  return { pool, open, ask };
}

test('large work is not overtaken by later work that would fit', async () => {
  const { pool, ask } = dnode();
  const [first, large, later] = [ask(30), ask(60), ask(10)];
  expect([first.outcome, pool.waiting('buffers')]).toEqual([undefined, 2]);
  expect(pool.usage().map(({ waitsFor }) => waitsFor)).toEqual([undefined, 'buffers', 'buffers']);
  first.account.close();
  expect([await large.outcome, pool.waiting('buffers')]).toEqual(['admitted', 1]);
  large.account.close();
  expect([await later.outcome, pool.count('waits')]).toEqual(['admitted', 2]);
});

test("a query waits for its user's older queries, and never for younger ones", () => {
  const { pool, ask } = dnode({ user: 40 * MIB });
  const [oldest, second, third, youngest] = [1, 2, 3, 4].map((since) => newOwner('eve', since));
  for (const owner of [second, third, oldest]) expect(ask(15, owner).outcome).toBeUndefined();
  ask(15, youngest);
  expect([pool.takenBytes('buffers'), pool.waiting('buffers')]).toEqual([45 * MIB, 1]);
});

test("small work, other users and the server's own work pass a user's queue", () => {
  const { pool, ask } = dnode();
  for (let i = 0; i < 20; i++) ask(12);
  const others = [ask(1), ask(20, newQueryOwner('ann')), ask(1, newOwner(''))];
  expect(others.map(({ outcome }) => outcome)).toEqual([undefined, undefined, undefined]);
  expect(pool.waiting('buffers')).toBe(16);
});

test('small work has a limit too, which does not stop far smaller work', () => {
  const { pool, ask } = dnode();
  for (let i = 0; i < 100; i++) ask(1);
  expect(pool.takenBytes('buffers')).toBe(48 * MIB);
  expect(ask(1 / 8).outcome).toBeUndefined();
});

test('idle sessions do not stop a query of their user', () => {
  const { open, ask } = dnode();
  open(newOwner('eve'))
    .claim()
    .set(64 * MIB);
  expect(ask(30).outcome).toBeUndefined();
});

test('two sessions that each hold what the other wants both proceed', async () => {
  const { pool, open } = dnode({ input: 8 * MIB });
  const [one, two] = [open(newOwner('eve')), open(newOwner('eve'))];
  one.claim('input').set(8 * MIB);
  two.claim().set(40 * MIB);
  const turns = [one.claim().wait(20 * MIB), two.claim('input').wait(4 * MIB)];
  await turns[0];
  one.close();
  await turns[1];
  expect([pool.count('waits'), pool.takenBytes('input')]).toEqual([2, 4 * MIB]);
});

test('the lease passes on from idle holders, up to the ceiling', async () => {
  const { pool, ask } = dnode();
  const [first, , third, fourth] = ['a', 'b', 'c', 'd'].map((user) => ask(40, newQueryOwner(user)));
  expect([await third!.outcome, pool.takenBytes('buffers')]).toEqual(['admitted', 120 * MIB]);
  first!.account.close();
  expect([await fourth!.outcome, pool.takenBytes('buffers')]).toEqual(['admitted', 120 * MIB]);
});

test('what can never fit depends on the cap, and on all parts of the work', async () => {
  const { pool, ask } = dnode();
  pool.setLimit('buffers', 8 * MIB);
  const { account, outcome } = ask(60);
  expect(outcome).toBeUndefined();
  const refusal = await ask(5, account.owner).outcome;
  expect(refusal).toContain(`alone needs ${65 * MIB} bytes`);
  expect(refusal).not.toContain('retry');
  expect(await dnode({ user: 8 * MIB }).ask(9).outcome).toMatch(/alone.*userMemoryLimit/);
});

test('a wait ends at its limit, on abort and on close, and leaves nothing behind', async () => {
  const { pool, ask } = dnode({ maxWaitMs: 20, user: 16 * MIB });
  ask(10);
  const [late, killed, closed] = [ask(10), ask(10), ask(10)];
  killed.account.abort(new Error('killed'));
  closed.account.close();
  expect(await killed.outcome).toBe('killed');
  expect(await closed.outcome).toContain('ended while it waited');
  expect(await late.outcome).toMatch(/0\.02 s \(queueTimeout\).*userMemoryLimit/);
  expect([pool.waiting('buffers'), pool.count('timeouts')]).toEqual([0, 1]);
  expect(pool.takenBytes('buffers')).toBe(10 * MIB);
});

test('of two queries in debt, the older goes on', async () => {
  const { pool, open } = dnode();
  const [older, younger] = [open(), open()];
  for (const account of [younger, older, younger]) account.claim('queries').set(30 * MIB);
  const paused = younger.turn();
  expect([older.isDue(), older.turn(), pool.waiting('queries')]).toEqual([true, undefined, 1]);
  older.close();
  await paused;
  expect(younger.turn()).toBeUndefined();
});

test.each([1, 3])(
  'queries that grow on three dnodes in any order all end (seed %i)',
  async (seed) => {
    const random = seededRandom(seed);
    const below = (count: number): number => Math.floor(random.next() * count);
    const dnodes = [dnode(), dnode(), dnode()];
    const run = async (): Promise<void> => {
      const owner = newQueryOwner(`user${below(seed * seed)}`);
      const accounts = dnodes.map(({ open }) => open(owner));
      for (let step = 0; step < 8; step++) {
        const account = accounts[below(3)]!;
        const bytes = below(8 * MIB);
        if (below(2) === 0) await account.claim().wait(bytes);
        else account.claim('queries').set(bytes);
        await account.turn();
        await sleep(below(3));
      }
      for (const account of accounts) account.close();
    };
    await Promise.all(Array.from({ length: 24 }, run));
    expect(dnodes.some(({ pool }) => pool.count('waits') > 0)).toBe(true);
    expect(dnodes.flatMap(({ pool }) => pool.usage())).toEqual([]);
  },
);
