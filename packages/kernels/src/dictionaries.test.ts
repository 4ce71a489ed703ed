/** The kernels for dictionaries and their plain loops both give what string operations give. */
import { expect, test } from 'vitest';
import {
  copyStrings,
  joinPrefixes,
  plainCopyStrings,
  plainJoinPrefixes,
  type StringsTarget,
} from './dictionaries.ts';

const SEEDS = 150;
/** A byte after the strings, which must stay. */
const GUARD = '!';

let state = 0;

/** A linear congruential generator: an integer below `limit`. */
function below(limit: number): number {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
  return Math.floor((state / 2 ** 32) * limit);
}

const pick = <T>(values: readonly T[]): T => values[below(values.length)]!;
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'));
const randomText = (length: number): string =>
  Buffer.from(Uint8Array.from({ length }, () => below(256))).toString('latin1');

/** Counts and lengths on both sides of the kernels' limits. */
function someShape(): { readonly count: number; readonly maxLength: number } {
  return pick([
    { count: below(40), maxLength: pick([1, 20, 70, 9000]) },
    { count: below(400), maxLength: pick([2, 17, 34, 100]) },
    { count: pick([4096, 4097, 9000]), maxLength: pick([5, 150]) },
  ]);
}

function expectWritten(
  strings: readonly string[],
  write: (to: StringsTarget) => void,
  seed: number,
): void {
  const offsets = new Uint32Array(strings.length + 1);
  for (const [i, { length }] of strings.entries()) offsets[i + 1] = offsets[i]! + length;
  const bytes = bytesOf(GUARD.repeat(offsets.at(-1)! + 1));
  write({ count: strings.length, offsets, bytes });
  expect(Buffer.compare(bytes, bytesOf(strings.join('') + GUARD)), `seed ${seed}`).toBe(0);
}

test('strings are joined from their prefixes and suffixes', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    state = Math.imul(seed, 0x9e3779b1);
    const { count, maxLength } = someShape();
    const prefixes = new Int32Array(count);
    const strings: string[] = [];
    let suffixes = '';
    for (let i = 0; i < count; i++) {
      const before = strings.at(-1) ?? '';
      const prefix = pick([before.length, below(before.length)]);
      const suffix = randomText(below(maxLength - prefix));
      prefixes[i] = prefix;
      suffixes += suffix;
      strings.push(before.slice(0, prefix) + suffix);
    }
    for (const join of [joinPrefixes, plainJoinPrefixes])
      expectWritten(strings, (to) => join(prefixes, bytesOf(suffixes), to), seed);
  }
});

test('strings are copied from anywhere in a text', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    state = Math.imul(seed, 0x9e3779b1);
    const { count, maxLength } = someShape();
    const text = randomText(seed % 25 === 0 ? 300_000 : maxLength + below(5000));
    const starts = Int32Array.from({ length: count }, () => below(text.length + 1));
    const strings = [...starts].map((start) => text.slice(start, start + below(maxLength)));
    for (const copy of [copyStrings, plainCopyStrings])
      expectWritten(strings, (to) => copy(starts, bytesOf(text), to), seed);
  }
});
