import { expect, test } from 'vitest';
import { IdleDetector } from './idle-garbage.ts';

test('garbage is collected once after each busy period, when the thread is idle', () => {
  const detector = new IdleDetector();
  const shares = [0.5, 0.05, 0.01, 0.01, 0.05, 0.01, 0.2, 0.2, 0, 0];
  const due = shares.flatMap((share, sample) => (detector.shouldCollect(share) ? [sample] : []));
  expect(due).toEqual([2, 8]);
});
