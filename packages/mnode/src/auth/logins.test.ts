/** Fairness of the hash queue: wrong passwords delay only the clients that send them. */
import type { LoginClient } from '@tdnode/contracts';
import { VerifiedCredentials } from '@tdnode/rpc';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { HashQueue } from './hash-queue.ts';
import { Logins, type LoginUser } from './logins.ts';

const none = new Uint8Array(0);
const root: LoginUser = { name: 'root', passwordId: '1', salt: none, hash: none };
const from = (address: string, isGone = false): LoginClient => ({ address, isGone: () => isGone });

/**
 * `Logins` with one hashing slot. `hashed` records the passwords in the order in which they were
 * hashed.
 */
function harness(waitingMax = 100) {
  const clock = new ManualClock();
  const queue = new HashQueue(1, waitingMax);
  const hashed: string[] = [];
  const verified = new VerifiedCredentials();
  const logins = new Logins(clock, verified, (password, _hash, ticket) =>
    queue.run(ticket, async () => {
      hashed.push(password);
      await new Promise((resolve) => setImmediate(resolve));
      return password.startsWith('right');
    }),
  );
  return { clock, logins, hashed, verified };
}

test('a correct password overtakes wrong ones from another address', async () => {
  const { logins, hashed } = harness();
  const flood = Array.from({ length: 50 }, (_, i) =>
    logins.isCorrect(root, `wrong${i}`, from(`10.0.0.66:${i}`)),
  );
  expect(await logins.isCorrect(root, 'right', from('10.0.0.1:1'))).toBe(true);
  expect(hashed.indexOf('right')).toBeLessThanOrEqual(2);
  expect(await Promise.all(flood)).not.toContain(true);
});

test('on one host, other users and other connections overtake those that guess', async () => {
  const { logins, hashed, clock } = harness();
  const connections = Array.from({ length: 10 }, (_, i) => from(`127.0.0.1:${i}`));
  const flood = (round: number): Promise<boolean>[] =>
    connections.map((client, i) => logins.isCorrect(root, `wrong${round}.${i}`, client));
  for (let round = 0; round < 3; round++) await Promise.all(flood(round));
  const last = flood(3);
  const others = [
    logins.isCorrect(root, 'right', from('127.0.0.1:99')),
    logins.isCorrect({ ...root, name: 'u' }, 'right u', from('127.0.0.1:0')),
  ];
  expect(await Promise.all(others)).toEqual([true, true]);
  const after = hashed.slice(30);
  expect(after.slice(1, 3)).toEqual(['right u', 'right']);
  await Promise.all(last);
  clock.advance(600_000); // Costs decay.
  const again = [
    logins.isCorrect(root, 'wrong a', from('127.0.0.1:0')),
    logins.isCorrect(root, 'wrong b', from('127.0.0.1:1')),
    logins.isCorrect(root, 'wrong c', from('127.0.0.1:100')),
  ];
  await Promise.all(again);
  expect(hashed.slice(-3)).toEqual(['wrong a', 'wrong b', 'wrong c']);
});

test('identical attempts share one hash, and a wrong password is cached for ten seconds', async () => {
  const { logins, hashed, clock } = harness();
  const crowd = Array.from({ length: 200 }, (_, i) =>
    logins.isCorrect(root, 'right', from(`h${i}:1`)),
  );
  expect(new Set(await Promise.all(crowd))).toEqual(new Set([true]));
  for (let i = 0; i < 3; i++)
    expect(await logins.isCorrect(root, 'wrong', from('h:1'))).toBe(false);
  expect(hashed).toEqual(['right', 'wrong']);
  clock.advance(10_000);
  await logins.isCorrect(root, 'wrong', from('h:1'));
  // A password change invalidates both cached results.
  const changed = { ...root, passwordId: '2' };
  await logins.isCorrect(changed, 'wrong', from('h:1'));
  await logins.isCorrect(changed, 'right', from('h:1'));
  expect(hashed.slice(2)).toEqual(['wrong', 'wrong', 'right']);
});

test('nothing is hashed for clients that have disconnected', async () => {
  const { logins, hashed } = harness();
  const first = logins.isCorrect(root, 'right', from('a:1'));
  const gone = logins.isCorrect(root, 'wrong', from('b:1', true));
  await expect(gone).rejects.toMatchObject({ code: 9, detail: 'the client disconnected' });
  await first;
  expect(hashed).toEqual(['right']);
});

test('a full queue rejects an attempt of the flooding host, not the latest arrival', async () => {
  const { logins } = harness(5);
  const flood = Array.from({ length: 6 }, (_, i) =>
    logins.isCorrect(root, `wrong${i}`, from(`10.0.0.66:${i}`)).catch((error) => error.code),
  );
  expect(await logins.isCorrect(root, 'right', from('10.0.0.1:1'))).toBe(true);
  expect((await Promise.all(flood)).filter((answer) => answer === 9)).toHaveLength(1);
});
