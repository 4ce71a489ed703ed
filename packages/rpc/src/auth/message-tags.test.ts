/** Tests that modified, dropped, repeated and reflected messages are detected. */
import { expect, test } from 'vitest';
import { MessageTags } from './message-tags.ts';

const key = new Uint8Array(32).fill(7);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const ends = (): MessageTags[] => [1, 2].map(() => new MessageTags(key, 'c1', 'there'));

test('messages in order are accepted, however they are split into parts', () => {
  const [sender, receiver] = ends();
  for (const text of ['valve=closed', '', 'valve=closed']) {
    const tag = sender!.next(bytes(text.slice(0, 3)), bytes(text.slice(3)));
    expect(receiver!.isNext(tag, bytes(text))).toBe(true);
  }
});

test('modified, repeated and out-of-sequence messages, and those of another connection, are rejected', () => {
  const tagOf = (): Uint8Array => ends()[0]!.next(bytes('valve=closed'));
  expect(ends()[1]!.isNext(tagOf(), bytes('valve=opened'))).toBe(false);
  expect(ends()[1]!.isNext(tagOf().subarray(1), bytes('valve=closed'))).toBe(false);
  const [, receiver] = ends();
  expect(receiver!.isNext(tagOf(), bytes('valve=closed'))).toBe(true);
  expect(receiver!.isNext(tagOf(), bytes('valve=closed'))).toBe(false);
  const [sender, late] = ends();
  sender!.next(bytes('lost'));
  expect(late!.isNext(sender!.next(bytes('valve=closed')), bytes('valve=closed'))).toBe(false);
  for (const [connection, direction] of [
    ['c2', 'there'],
    ['c1', 'back'],
  ] as const)
    expect(new MessageTags(key, connection, direction).isNext(tagOf(), bytes('valve=closed'))).toBe(
      false,
    );
});
