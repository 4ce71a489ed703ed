import { expect, test } from 'vitest';
import { RestAfterWork } from './idle-garbage.ts';

test('garbage is collected once after each busy period, when the thread is idle', () => {
  const rest = new RestAfterWork();
  const shares = [0.5, 0.05, 0.01, 0.01, 0.05, 0.01, 0.2, 0.2, 0, 0];
  const due = shares.flatMap((share, look) => (rest.isDue(share) ? [look] : []));
  expect(due).toEqual([2, 8]);
});
