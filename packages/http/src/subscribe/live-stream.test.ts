import type { ServerResponse } from 'node:http';
import { PassThrough } from 'node:stream';
import { ErrorCode, TaosError, silentLogger } from '@tdnode/common';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LiveStream } from './live-stream.ts';

test('a client that does not read the end of its stream is disconnected after two seconds', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const response = new PassThrough();
  const stream = new LiveStream(response as unknown as ServerResponse, silentLogger);
  stream.end(new TaosError(ErrorCode.TSC_QUERY_CANCELLED));
  vi.advanceTimersByTime(1999);
  expect(response.destroyed).toBe(false);
  vi.advanceTimersByTime(1);
  expect(response.destroyed).toBe(true);
});
