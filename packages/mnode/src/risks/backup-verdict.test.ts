import { expect, test } from 'vitest';
import { backupVerdict } from './backup-verdict.ts';

const DAY = 86_400;

test.each([
  [1.9, 0, 'ok'],
  [2.1, 0, 'old_backup'],
  [1.9, 0.01, 'ok'],
  [13, 7, 'ok'],
  [15, 7, 'old_backup'],
])('a backup of %d days, with one due every %d, is %s', (days, intervalDays, status) => {
  const seconds = days * DAY;
  const age = { db: 'd', backupSeconds: seconds, restoreSeconds: seconds };
  const intervalMs = intervalDays * DAY * 1000;
  expect(backupVerdict({ db: 'd', target: 'read', age, intervalMs })).toMatchObject({
    status,
    seconds,
  });
});

test('a target that cannot be read is not called empty', () => {
  const facts = { db: 'd', target: 'unread', age: undefined, intervalMs: 0 } as const;
  expect(backupVerdict(facts).status).toBe('unknown');
});
