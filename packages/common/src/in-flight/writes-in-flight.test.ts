import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { seededRandom } from '../random/random.ts';
import { withWritesInFlight } from './writes-in-flight.ts';

const WRITES = 30;
const SEEDS = Array.from({ length: 20 }, (_, seed) => seed);

/** Starts writes that take a random number of iterations of the event loop. */
async function play(seed: number, limit: number, fails = (_write: number): boolean => false) {
  const random = seededRandom(seed);
  const running = new Set<number>();
  const started: number[] = [];
  const failed: number[] = [];
  let most = 0;
  const write = async (index: number): Promise<void> => {
    expect(failed).toEqual([]);
    expect(index - Math.min(index, ...running)).toBeLessThan(limit);
    started.push(index);
    running.add(index);
    most = Math.max(most, running.size);
    for (let left = 1 + random.next() * 5; left > 0; left--) await setImmediate();
    running.delete(index);
    if (!fails(index)) return;
    failed.push(index);
    throw new Error(`write ${index}`);
  };
  const outcome = await withWritesInFlight(limit, async (writes) => {
    for (let index = 0; index < WRITES; index++) await writes.start(() => write(index));
    return 'done';
  }).catch((error: Error) => error.message);
  expect(running.size).toBe(0);
  return { outcome, started, failed, most };
}

test.each([1, 4])('up to %i writes are in flight, and they start in order', async (limit) => {
  const started = Array.from({ length: WRITES }, (_, index) => index);
  for (const seed of SEEDS)
    expect(await play(seed, limit)).toMatchObject({ outcome: 'done', most: limit, started });
});

test('a failure stops further writes, and the error of the earliest write is thrown', async () => {
  let overtaken = 0;
  for (const seed of SEEDS) {
    const { outcome, failed } = await play(seed, 4, (write) => write >= seed);
    expect(outcome).toBe(`write ${seed}`);
    if (failed[0] !== seed) overtaken++;
  }
  expect(overtaken).toBeGreaterThan(0);
});

test('the failure of the last write is thrown', async () => {
  const { outcome } = await play(0, 4, (write) => write === WRITES - 1);
  expect(outcome).toBe(`write ${WRITES - 1}`);
});

test.each([
  ['work', false],
  ['write', true],
])(
  'if the work fails, its write is awaited, and the error is that of the %s',
  async (first, fails) => {
    let hasEnded = false;
    const write = async (): Promise<void> => {
      await setImmediate();
      hasEnded = true;
      if (fails) throw new Error('write');
    };
    const all = withWritesInFlight(2, async (writes) => {
      await writes.start(write);
      throw new Error('work');
    });
    await expect(all).rejects.toThrow(first);
    expect(hasEnded).toBe(true);
  },
);
