import { SqlType } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Operand } from './operands.ts';

function operandOf(text: string): Operand {
  const offsets = Uint32Array.of(1, 1 + text.length);
  const vector = {
    kind: 'str',
    offsets,
    bytes: Buffer.from(`a${text}a`),
    nulls: undefined,
    nullCount: 0,
  } as const;
  const operand = new Operand({ type: SqlType.BINARY, vector, constant: undefined }, {
    from: 0,
    to: 1,
  } as never);
  operand.load(0);
  return operand;
}

const letters = (minLength: number, maxLength: number) =>
  fc.string({ unit: fc.constantFrom('a', 'a', 'a', 'a', 'b'), minLength, maxLength, size: 'max' });

test('searches find what those of JavaScript do', async () => {
  await fc.assert(
    fc.property(letters(0, 200), letters(1, 14), (text, part) => {
      const [whole, sought] = [operandOf(text), operandOf(part)];
      const found = [whole.find(sought, whole.start), whole.findLast(sought, whole.end)];
      expect(found.map((at) => Math.max(-1, at - 1))).toEqual([
        text.indexOf(part),
        text.lastIndexOf(part),
      ]);
      expect(whole.count(sought)).toBe(text.split(part).length - 1);
    }),
    { numRuns: 1000 },
  );
});
