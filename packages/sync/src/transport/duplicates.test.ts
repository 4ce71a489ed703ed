import { expect, test } from 'vitest';
import { replaces } from './duplicates.ts';

const low = { id: 'x', isDialledByLower: true, peerInstance: 'p' };
const high = { id: 'y', isDialledByLower: false, peerInstance: 'p' };

test.each([
  ['a restarted peer', { ...high, peerInstance: 'q' }, low, '', true],
  ['the same side dialled again', { ...low, id: 'z' }, low, '', true],
  ['the lower peer dialled', low, high, '', true],
  ['the higher peer dialled after abandoning the current connection', high, low, 'x', true],
  ['both peers dialled simultaneously', high, low, '', false],
  ['both peers dialled simultaneously after an older connection', high, low, 'older', false],
])('%s', (_name, next, current, seen, expected) => {
  expect(replaces(next, current, seen)).toBe(expected);
});
