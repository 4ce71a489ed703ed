/** Packing and unpacking a fragment must round-trip through a structured clone. */
import { expect, test } from 'vitest';
import { packFragment, unpackFragment } from './packed-fragment.ts';

const shape = {};

function fragment(from: number): object {
  const scan = { columns: [{ colId: 2, type: 4 }], from, to: from + 10 };
  const operands = [
    { source: 'column', index: 0 },
    { source: 'tag', colId: from },
    { source: 'tbname' },
  ];
  const tests = [false, true].flatMap((negated) => [
    { kind: 'range', low: -(2n ** 62n), high: Infinity, negated },
    { kind: 'range', low: -0, high: 0.1, negated },
    ...[0, 256, 257].map((length) => ({
      kind: 'text',
      bytes: Uint8Array.from({ length }, (_, i) => i),
      negated,
    })),
    { kind: 'null', negated },
  ]);
  const parts = operands.map((operand) => ({
    kind: 'or',
    parts: tests.map((one) => ({ kind: 'test', operand, test: one })),
  }));
  const filter = [{ kind: 'and', parts }, undefined, { kind: 'constant', value: false }][from - 1];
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
    expect(sent.slice(0, 4)).toEqual([expect.any(String), 2 ** 40 + from, from, from + 10]);
    expect(unpackFragment(structuredClone(sent))).toEqual(fragment(from));
  }
});

test('other fragments pass through unchanged', () => {
  const other = { kind: 'tags' };
  expect(packFragment(other)).toBe(other);
  expect(unpackFragment(other)).toBe(other);
});
