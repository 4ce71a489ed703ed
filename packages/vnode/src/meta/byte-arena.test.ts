import { expect, test } from 'vitest';
import { ByteArena } from './byte-arena.ts';

test('values of any length stay intact across chunks', () => {
  const arena = new ByteArena();
  const lengths = [16_384, 0, 16_383, 1];
  const values = Array.from({ length: 700 }, (_, i) => Buffer.alloc(lengths[i % 4]!, i));
  const offsets = values.map((value) => arena.add(value));
  for (const [i, value] of values.entries()) {
    expect(value.equals(arena.view(offsets[i]!, value.length))).toBe(true);
    expect(arena.hasAt(offsets[i]!, value)).toBe(true);
  }
});
