import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TmqSession } from './tmq-session.ts';

const HOUR_MS = 3_600_000;

test.each([
  [0, 0],
  [120_000, 120_000],
  [-1, HOUR_MS],
])('a poll with blocking_time %i waits %i ms for a connection of one hour', async (asked, ms) => {
  const clock = new ManualClock();
  const begun = clock.monotonic();
  const consumer = {
    async poll(waitMs: number) {
      clock.advance(waitMs);
      if (clock.monotonic() - begun >= HOUR_MS) session.closed();
    },
    close: async () => {},
  };
  const responses: unknown[] = [];
  const peer = {
    login: async () => {},
    send: async (text: string) => void responses.push(JSON.parse(text)),
  };
  const services = { clock, data: { consume: async () => consumer } };
  const session = new TmqSession(peer as never, services as never);
  const args = { user: 'u', password: 'p', group_id: 'g', topics: ['t'] };
  await session.message(JSON.stringify({ action: 'subscribe', args }));
  await session.message(JSON.stringify({ action: 'poll', args: { blocking_time: asked } }));
  expect(responses).toMatchObject([{ code: 0 }, { code: 0, have_message: false }]);
  expect(clock.monotonic() - begun).toBe(ms);
});
