import { expect, test } from 'vitest';
import { StopController, type StopSignal } from './stop-signal.ts';

/** Records a signal's observable behaviour, in order. */
function trace(signal: StopSignal, abort: (reason: Error) => void): unknown[] {
  const events: unknown[] = [];
  const leaving = (): void => void events.push('left');
  const second = (): void => void events.push('second');
  signal.throwIfAborted();
  signal.addEventListener('abort', () => {
    events.push('first', signal.aborted);
    signal.removeEventListener('abort', second); // whether this is too late must match AbortSignal
  });
  signal.addEventListener('abort', leaving);
  signal.removeEventListener('abort', leaving);
  abort(new Error('killed'));
  abort(new Error('again'));
  signal.addEventListener('abort', leaving);
  events.push(signal.aborted, String(signal.reason));
  expect(() => signal.throwIfAborted()).toThrow('killed');
  return events;
}

test('a StopController behaves like an AbortController', () => {
  const stop = new StopController();
  const controller = new AbortController();
  const expected = trace(controller.signal, (reason) => controller.abort(reason));
  expect(trace(stop, (reason) => stop.abort(reason))).toEqual(expected);
  expect(expected).toEqual(['first', true, true, 'Error: killed']);
});
