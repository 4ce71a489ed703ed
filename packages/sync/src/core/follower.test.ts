import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Follower } from './follower.ts';

const WINDOW = { bytesMax: 100, messagesMax: 3 };

test('probe sends one append and switches to stream once it is accepted', () => {
  const follower = new Follower(2, 8);
  expect(follower.mayStream(WINDOW)).toBe(false);
  follower.recordSent(7, 0);
  expect([follower.isProbeSent, follower.next]).toEqual([true, 8]);
  follower.recordAccepted(7, 1);
  expect([follower.progress, follower.next, follower.matched]).toEqual(['stream', 8, 7]);
});

test('the snapshot state ends when the follower reaches the start of the log', () => {
  const follower = new Follower(2, 1);
  follower.becomeSnapshot();
  expect(follower.mayStream(WINDOW)).toBe(false);
  follower.recordAccepted(5, 10);
  expect(follower.progress).toBe('files');
  follower.recordAccepted(9, 10);
  expect([follower.progress, follower.next]).toEqual(['stream', 10]);
});

test('returning to probe forgets the appends in flight', () => {
  const follower = new Follower(2, 1);
  follower.recordAccepted(0, 1);
  follower.recordSent(4, 60);
  follower.becomeProbe();
  expect([follower.next, follower.inFlightBytes, follower.inFlightCount]).toEqual([1, 0, 0]);
});

test('in-flight appends stay within the window, but one can always be sent', async () => {
  const event = fc.oneof(
    fc.record({ kind: fc.constant('send' as const), bytes: fc.integer({ min: 1, max: 300 }) }),
    fc.record({ kind: fc.constant('ack' as const), ahead: fc.nat(4) }),
  );
  await fc.assert(
    fc.property(fc.array(event), (events) => {
      const follower = new Follower(2, 1);
      follower.recordAccepted(0, 1);
      for (const e of events) {
        if (e.kind === 'ack') {
          follower.recordAccepted(Math.min(follower.next - 1, follower.matched + e.ahead), 1);
        } else if (follower.mayStream(WINDOW)) {
          const isFirst = follower.inFlightCount === 0;
          const bytes = isFirst ? e.bytes : Math.min(e.bytes, follower.availableBytes(WINDOW));
          follower.recordSent(follower.next, bytes);
          expect(isFirst || follower.inFlightBytes <= WINDOW.bytesMax).toBe(true);
        } else {
          expect(follower.inFlightCount).toBeGreaterThan(0);
        }
        expect(follower.inFlightCount).toBeLessThanOrEqual(WINDOW.messagesMax);
        expect(follower.matched).toBeLessThan(follower.next);
      }
      follower.recordAccepted(follower.next - 1, 1);
      expect([follower.inFlightBytes, follower.inFlightCount]).toEqual([0, 0]);
    }),
  );
});
