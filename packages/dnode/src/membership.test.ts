import { expect, test } from 'vitest';
import { notJoinedMessage } from './membership.ts';

test('the message names the seed nodes contacted, or the setting to change if there are none', () => {
  expect(notJoinedMessage('h2:6030', ['h1:6030'], 'no')).toMatch(
    /not serving; it contacted h1:6030: no$/u,
  );
  expect(notJoinedMessage('h1:6030', [], 'no')).toContain(
    'set firstEp or secondEp to a dnode of the cluster',
  );
});
