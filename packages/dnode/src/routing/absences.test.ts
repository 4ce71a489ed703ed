import { ErrorCode } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Absences } from './absences.ts';

const refused = (): Promise<void> =>
  Promise.reject(new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, 'refused'));

test.each([
  ['is restarting', 7999, refused, false, 0],
  ['is stopped', 8000, refused, true, 1],
  ['has no power', 8000, () => new Promise<void>(() => {}), true, 1],
  ['has just returned', 8000, () => Promise.resolve(), false, 1],
])('two requests for a dnode that %s', async (_, silentMs, answer, isDown, expectedPings) => {
  let pings = 0;
  const absences = new Absences({
    silentMs: () => silentMs,
    ping: () => (pings++, answer()),
    clock: new ManualClock(),
    electionTimeoutMs: 1000,
  });
  const verdicts = await Promise.all([absences.isDown(2, 8000), absences.isDown(2, 8000)]);
  expect(verdicts).toEqual([isDown, isDown]);
  expect(pings).toBe(expectedPings);
});
