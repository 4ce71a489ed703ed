import { expect, test } from 'vitest';
import { Stop, type StopSignal } from './stop-signal.ts';

/** Records a signal's observable behaviour, in order. */
function story(signal: StopSignal, abort: (reason: Error) => void): unknown[] {
  const told: unknown[] = [];
  const leaving = (): void => void told.push('left');
  const second = (): void => void told.push('second');
  signal.throwIfAborted();
  signal.addEventListener('abort', () => {
    told.push('first', signal.aborted);
    signal.removeEventListener('abort', second); // whether this is too late must match AbortSignal
  });
  signal.addEventListener('abort', leaving);
  signal.removeEventListener('abort', leaving);
  abort(new Error('killed'));
  abort(new Error('again'));
  signal.addEventListener('abort', leaving);
  told.push(signal.aborted, String(signal.reason));
  expect(() => signal.throwIfAborted()).toThrow('killed');
  return told;
}

test('a StopController behaves like an AbortController', () => {
  const stop = new Stop();
  const controller = new AbortController();
  const expected = story(controller.signal, (reason) => controller.abort(reason));
  expect(story(stop, (reason) => stop.abort(reason))).toEqual(expected);
  expect(expected).toEqual(['first', true, true, 'Error: killed']);
});
