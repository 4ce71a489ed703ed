import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { gunzipSync, gzipSync } from 'node:zlib';
import { until } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { assert } from '../errors/assert.ts';
import { bugCount, describeUnexpected, reportIfBug } from '../threads/bugs.ts';
import { CorruptionError } from '../errors/corruption-error.ts';
import { errorMessageOf, syntaxError } from '../errors/taos-error.ts';
import { BUG_LOG_PREFIX, logBugs } from './bug-log.ts';
import { silentLogger } from './logger.ts';

let lines: string[] = [];
let nowMs = 0;
let countBefore = 0;

beforeEach(() => {
  lines = [];
  countBefore = bugCount();
  const clock = { now: () => nowMs, monotonic: () => nowMs };
  return logBugs({ ...silentLogger, error: (_, text) => void lines.push(text) }, clock);
});

const counted = (): number => bugCount() - countBefore;

function thrownBy(action: () => unknown): Error {
  try {
    action();
  } catch (error) {
    return error as Error;
  }
  throw new Error('nothing was thrown');
}

test.each([
  thrownBy(() => lines[99]!.length),
  thrownBy(() => new Uint8Array(-1)),
  thrownBy(() => Buffer.alloc(1).readUInt32LE(0)),
  thrownBy(() => assert(false, 'rows ascend')),
])('%s is logged with its stack and counted, once', (error) => {
  errorMessageOf(error);
  expect(lines).toEqual([BUG_LOG_PREFIX + error.stack]);
  expect(describeUnexpected(error)).toBe(String(error));
  expect(counted()).toBe(1);
});

test.each<unknown>([
  syntaxError('x'),
  new CorruptionError('file', 0, 'a wrong checksum'),
  new Error('the client is closed'),
  new TypeError('fetch failed', { cause: new Error('other side closed') }),
  new RangeError('Array buffer allocation failed'),
  AbortSignal.abort().reason,
  thrownBy(() => readFileSync(import.meta.dirname)),
  thrownBy(() => JSON.parse('{')),
  thrownBy(() => new URL('no address')),
  thrownBy(() => new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.of(255))),
  thrownBy(() => gunzipSync(gzipSync('long'), { maxOutputLength: 1 })),
  undefined,
])('%s is no bug', (error) => {
  reportIfBug(error);
  expect([lines, counted()]).toEqual([[], 0]);
});

test('a repeated bug is always counted, and logged once a minute', () => {
  for (let i = 0; i < 5; i++) {
    reportIfBug(new TypeError(`value ${i}`));
    nowMs += 20_000;
  }
  expect(lines).toEqual([expect.stringContaining('value 0'), expect.stringContaining('value 3')]);
  expect(counted()).toBe(5);
});

test('the bugs of another thread arrive, also the one that ends it', async () => {
  const module = new URL('../../dist/threads/bugs.js', import.meta.url).href;
  const code = `import { reportIfBug } from '${module}';
    reportIfBug(new TypeError('caught'));
    throw new RangeError('fatal');`;
  const entry = new URL(`data:text/javascript,${encodeURIComponent(code)}`);
  const [fatal] = await once(new Worker(entry, { execArgv: [] }), 'error');
  reportIfBug(fatal);
  await until(() => counted() === 2);
  expect(lines.toSorted()).toEqual([
    expect.stringContaining('RangeError: fatal'),
    expect.stringContaining('TypeError: caught'),
  ]);
});
