/**
 * Generates one unrolled packer per bit width, on first use. With a constant width, every shift is
 * constant and there are no branches.
 */
import { compileFunction } from '../compile-function.ts';

/** Packs 128 values from `values[from]` into `words`, starting at index `at`. They must fit the width. */
type Packer = (words: Int32Array, at: number, values: Int32Array, from: number) => void;

const packers: (Packer | undefined)[] = Array.from({ length: 33 });

/** Returns the packer for a bit width from 1 to 32. */
export function packerOf(width: number): Packer {
  return (packers[width] ??= makePacker(width));
}

/** Generates the function: four rounds, each writing 32 values to `width` words. */
function makePacker(width: number): Packer {
  const terms = Array.from({ length: width }, (): string[] => []);
  for (let i = 0; i < 32; i++) {
    const word = (i * width) >> 5;
    const shift = (i * width) & 31;
    const value = `values[(from + ${i}) | 0]`;
    terms[word]!.push(`(${value} << ${shift})`);
    if (shift + width > 32) terms[word + 1]!.push(`(${value} >>> ${32 - shift})`);
  }
  const lines = [
    `for (const end = at + ${4 * width}; at < end; at += ${width}, from += 32) {`,
    ...terms.map((parts, word) => `words[at + ${word}] = ${parts.join(' | ')};`),
    '}',
  ];
  return compileFunction(['words', 'at', 'values', 'from'], lines) as Packer;
}
