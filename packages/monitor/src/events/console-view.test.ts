/** Tests the state and change messages by parsing them as the console does. */
import { expect, test } from 'vitest';
import { changeMessage, entriesOf, stateMessage, type ConsoleView } from './console-view.ts';

const before: ConsoleView = {
  dnodes: entriesOf([
    [1, { endPoint: 'a:1' }],
    [2, { endPoint: '"<script>' }],
  ]),
  vnodes: entriesOf([['2@1', { role: 'master' }]]),
};

test('the first message has the complete state', () => {
  expect(JSON.parse(stateMessage(1, 5, before))).toEqual({
    n: 1,
    at: 5,
    state: {
      dnodes: { 1: { endPoint: 'a:1' }, 2: { endPoint: '"<script>' } },
      vnodes: { '2@1': { role: 'master' } },
    },
  });
});

test('a change has only the differences, and there is none for equal views', () => {
  const after = { ...before, dnodes: entriesOf([[1, { endPoint: 'b:1' }]]) };
  expect(JSON.parse(changeMessage(2, 6, before, after)!)).toEqual({
    n: 2,
    at: 6,
    set: { dnodes: { 1: { endPoint: 'b:1' } } },
    drop: { dnodes: ['2'] },
  });
  expect(
    changeMessage(2, 6, before, { ...before, vnodes: new Map(before['vnodes']) }),
  ).toBeUndefined();
});
