import { systemClock, type VgId } from '@tdnode/common';
import type { VnodeReplicationStats } from '@tdnode/contracts';
import { afterEach, expect, test, vi } from 'vitest';
import { SilenceWatch } from './silence-watch.ts';

afterEach(() => void vi.useRealTimers());

test('slow calls are surveyed a few at a time, and all at once when a replica is silent', async () => {
  vi.useFakeTimers();
  const surveyed: number[] = [];
  const answers = new Map([[1, {} as VnodeReplicationStats]]);
  const watch = new SilenceWatch(systemClock, async (vgId) => {
    surveyed.push(vgId);
    return { answers, leader: 2 };
  });
  let abandoned = 0;
  for (let vgId = 0; vgId < 100; vgId++)
    watch.watch(vgId as VgId, 1, new Promise(() => {})).catch(() => abandoned++);
  await vi.advanceTimersByTimeAsync(2000);
  expect([surveyed.length, new Set(surveyed).size, abandoned]).toEqual([24, 24, 0]);
  answers.clear();
  await vi.advanceTimersByTimeAsync(500);
  expect(abandoned).toBe(100);
});
