import { expect, test } from 'vitest';
import { Places } from './places.ts';

test('grants a limited number of permits in order, skipping aborted waiters', async () => {
  const places = new Places(1);
  const { signal } = new AbortController();
  const leaving = new AbortController();
  const came: string[] = [];
  const free = await places.take('a', signal);
  const second = places.take('a', leaving.signal);
  const third = places.take('a', signal).then((end) => {
    came.push('third');
    return end;
  });
  leaving.abort(new Error('left'));
  await expect(second).rejects.toThrow('left');
  expect(came).toEqual([]);
  free();
  free(); // the permit has passed to another waiter
  const freeThird = await third;
  const fourth = places.take('a', signal).then(() => came.push('fourth'));
  await Promise.resolve();
  expect(came).toEqual(['third']);
  freeThird();
  await fourth;
  await expect(places.take('a', leaving.signal)).rejects.toThrow('left');
});

test('the user with the fewest permits goes next', async () => {
  const places = new Places(2);
  const { signal } = new AbortController();
  const came: string[] = [];
  const frees = [await places.take('busy', signal), await places.take('busy', signal)];
  const come = async (user: string): Promise<void> => {
    await places.take(user, signal);
    came.push(user);
  };
  for (const user of ['busy', 'busy', 'other']) void come(user);
  for (const free of frees) free();
  await new Promise((resolve) => setImmediate(resolve));
  expect(came).toEqual(['other', 'busy']);
});
