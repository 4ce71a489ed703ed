/** Packing and unpacking a fragment must round-trip through a structured clone. */
import { expect, test } from 'vitest';
import { packFragment, unpackFragment } from './packed-fragment.ts';

const shape = {};

function fragment(from: number): object {
  const scan = { columns: [{ colId: 2, type: 4 }], from, to: from + 10 };
  const filter = { kind: 'test', low: BigInt(from), text: Uint8Array.of(from) };
  return {
    kind: 'rows',
    tables: { kind: 'one', uid: 2 ** 40 + from },
    filter,
    scan,
    limit: undefined,
    shape,
  };
}

test('fragments with a shape are packed and round-trip', () => {
  for (const from of [1, 2, 3]) {
    const sent = packFragment(fragment(from));
    expect(Object.keys(sent)).toEqual(['common', 'tables', 'filter', 'from', 'to']);
    expect(unpackFragment(structuredClone(sent))).toEqual(fragment(from));
  }
});

test('other fragments pass through unchanged', () => {
  const other = { kind: 'tags' };
  expect(packFragment(other)).toBe(other);
  expect(unpackFragment(other)).toBe(other);
});
