/** The order and the concurrency of background jobs, with vnodes that only count steps. */
import { expect, test } from 'vitest';
import { BackgroundScheduler } from './background-scheduler.ts';

const STEPS = 3;

/** Returns a vnode with one flush to do, followed by `rewritesLeft` rewrites. */
function newVnode(rewritesLeft: number) {
  const state = { hasWork: true, isParked: false, isFlushing: true, isRewriting: false };
  return { ...state, steps: 0, rewritesLeft, rewritesDone: 0 };
}

function step(vnode: ReturnType<typeof newVnode>, mayCompact: boolean): void {
  if (!vnode.isFlushing && mayCompact && vnode.rewritesLeft > 0) vnode.isRewriting = true;
  vnode.hasWork = vnode.isFlushing || vnode.isRewriting;
  if (!vnode.hasWork || ++vnode.steps < STEPS) return;
  if (vnode.isRewriting) {
    vnode.rewritesLeft--;
    vnode.rewritesDone++;
  }
  Object.assign(vnode, { steps: 0, isFlushing: false, isRewriting: false });
}

test('at most two flushes and two rewrites run at once, and endless rewrites starve no vnode', () => {
  const vnodes = [Infinity, Infinity, Infinity, 2, 2, 2, 0, 2].map((count) => newVnode(count));
  const scheduler = new BackgroundScheduler<(typeof vnodes)[number]>();
  for (let round = 0; round < 60; round++) {
    scheduler.run(vnodes, step);
    const begun = vnodes.filter(({ steps }) => steps > 0);
    expect(begun.filter(({ isFlushing }) => isFlushing).length).toBeLessThanOrEqual(2);
    expect(begun.filter(({ isRewriting }) => isRewriting).length).toBeLessThanOrEqual(2);
  }
  expect(vnodes.some(({ isFlushing }) => isFlushing)).toBe(false);
  expect(vnodes.slice(3).map(({ rewritesDone }) => rewritesDone)).toEqual([2, 2, 2, 0, 2]);
});

test.each(['isFlushing', 'isRewriting'] as const)(
  'a parked vnode that %s keeps its place',
  (job) => {
    const vnodes = [1, 1, 1].map((count) => ({
      ...newVnode(count),
      isFlushing: job === 'isFlushing',
    }));
    const scheduler = new BackgroundScheduler<(typeof vnodes)[number]>();
    scheduler.run(vnodes, step);
    for (const vnode of vnodes.slice(0, 2))
      Object.assign(vnode, { hasWork: false, isParked: true });
    for (let round = 0; round < 10; round++) scheduler.run(vnodes, step);
    expect(vnodes.map(({ steps }) => steps)).toEqual([1, 1, 0]);
    expect(vnodes[2]!.rewritesDone).toBe(0);
  },
);

test('a closed vnode leaves the queue and gets no more time', () => {
  const vnodes = [1, 1, 1].map((count) => newVnode(count));
  const scheduler = new BackgroundScheduler<(typeof vnodes)[number]>();
  scheduler.run(vnodes, step);
  for (let round = 0; round < 10; round++) scheduler.run(vnodes.slice(2), step);
  expect(vnodes.map(({ steps, rewritesDone }) => [steps, rewritesDone])).toEqual([
    [1, 0],
    [1, 0],
    [0, 1],
  ]);
});
