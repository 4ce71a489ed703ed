import { expect, test } from 'vitest';
import { FairSemaphore } from './fair-semaphore.ts';

test('grants a limited number of permits in order, skipping aborted waiters', async () => {
  const semaphore = new FairSemaphore(1);
  const { signal } = new AbortController();
  const leaving = new AbortController();
  const granted: string[] = [];
  const free = await semaphore.acquire('a', signal);
  const second = semaphore.acquire('a', leaving.signal);
  const third = semaphore.acquire('a', signal).then((end) => {
    granted.push('third');
    return end;
  });
  leaving.abort(new Error('left'));
  await expect(second).rejects.toThrow('left');
  expect(granted).toEqual([]);
  free();
  free(); // the permit has passed to another waiter
  const freeThird = await third;
  const fourth = semaphore.acquire('a', signal).then(() => granted.push('fourth'));
  await Promise.resolve();
  expect(granted).toEqual(['third']);
  freeThird();
  await fourth;
  await expect(semaphore.acquire('a', leaving.signal)).rejects.toThrow('left');
});

test('the user with the fewest permits goes next', async () => {
  const semaphore = new FairSemaphore(2);
  const { signal } = new AbortController();
  const granted: string[] = [];
  const frees = [await semaphore.acquire('busy', signal), await semaphore.acquire('busy', signal)];
  const come = async (user: string): Promise<void> => {
    await semaphore.acquire(user, signal);
    granted.push(user);
  };
  for (const user of ['busy', 'busy', 'other']) void come(user);
  for (const free of frees) free();
  await new Promise((resolve) => setImmediate(resolve));
  expect(granted).toEqual(['other', 'busy']);
});
