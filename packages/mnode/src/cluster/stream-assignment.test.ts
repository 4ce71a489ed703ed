import { expect, test } from 'vitest';
import { runnerOf } from './stream-assignment.ts';

const uids = Array.from({ length: 3000 }, (_, i) => i + 1);

test('each dnode runs a fair share of the continuous queries, and removing one moves only its share', () => {
  const before = uids.map((uid) => runnerOf(uid, [1, 2, 3]));
  for (const id of [1, 2, 3]) {
    const share = before.filter((one) => one === id).length;
    expect(share).toBeGreaterThan(850);
    expect(share).toBeLessThan(1150);
  }
  const after = uids.map((uid) => runnerOf(uid, [1, 3]));
  after.forEach((id, i) => {
    if (before[i] !== 2) expect(id).toBe(before[i]);
  });
  expect(runnerOf(1, [])).toBeUndefined();
});
