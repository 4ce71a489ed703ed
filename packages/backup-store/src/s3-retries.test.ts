import { errorMessageOf } from '@tdnode/common';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { withRetries } from './s3-retries.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

type Attempt = (abortSignal: AbortSignal) => Promise<string>;

/** Returns the result or the error's message, and the start time of each attempt. */
async function run(
  attempt: Attempt,
  signal = new AbortController().signal,
): Promise<{ outcome: string; times: number[] }> {
  const times: number[] = [];
  const outcome = withRetries({ action: 'read', key: 'k', signal }, (abortSignal) => {
    times.push(Date.now());
    return attempt(abortSignal);
  }).catch(errorMessageOf);
  await vi.runAllTimersAsync();
  return { outcome: await outcome, times };
}

function refusal(name: string, httpStatusCode: number, headers = {}): Promise<never> {
  const members = { name, $metadata: { httpStatusCode }, $response: { headers } };
  return Promise.reject(Object.assign(new Error('secret'), members));
}

const silence: Attempt = (abortSignal) =>
  new Promise((_, reject) => abortSignal.addEventListener('abort', () => reject(new Error())));

test.each<[string, Attempt]>([
  ['SlowDown (HTTP 503)', () => refusal('SlowDown', 503)],
  ['Unknown (HTTP 429)', () => refusal('Unknown', 429)],
  ['ECONNREFUSED', () => Promise.reject(Object.assign(new Error(), { code: 'ECONNREFUSED' }))],
])('%s is retried for 30 s, and then reported', async (cause, fail) => {
  const recovering: Attempt = async (signal) => (Date.now() < 30_000 ? fail(signal) : 'done');
  expect((await run(recovering)).outcome).toBe('done');
  expect((await run(fail)).outcome).toBe(`the backup target failed to read k: ${cause}`);
});

test('a refusal is final, and Retry-After is respected', async () => {
  expect((await run(() => refusal('AccessDenied', 403))).times).toEqual([0]);
  const { times } = await run(() => refusal('SlowDown', 503, { 'retry-after': '5' }));
  expect(times.slice(0, 3)).toEqual([0, 5000, 10_000]);
});

test('a request without a response is repeated with more time', async () => {
  expect(await run(silence)).toEqual({
    outcome: 'the backup target failed to read k: no response in 120 s',
    times: [0, 10_000, 30_000],
  });
});

test.each<Attempt>([silence, () => refusal('SlowDown', 503)])(
  'the signal ends an attempt or a pause at once',
  async (attempt) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort('killed'), 50);
    expect((await run(attempt, controller.signal)).outcome).toBe('killed');
    expect(Date.now()).toBe(50);
  },
);
