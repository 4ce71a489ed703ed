import { writeSeriesKey } from '@tdnode/coordinator';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readSeriesKey } from './key-reader.ts';

const read = (text: string) => {
  const bytes = Buffer.from(`<${text}>`);
  return readSeriesKey(bytes, 1, bytes.length - 1);
};

test('a series has one canonical text, however its key was written', () => {
  const one = writeSeriesKey({
    measurement: 'm=1',
    tags: [
      ['a', 'é'],
      ['b', '2'],
    ],
  });
  for (const sent of ['m=1,a=é,b=2', 'm=1,b=2,a=é', String.raw`m\=1,b=2,a=é`, one]) {
    const key = read(sent);
    expect(typeof key === 'string' ? key : writeSeriesKey(key)).toBe(one);
  }
});

test('the fast path and the escape path parse keys alike', async () => {
  const piece = fc.constantFrom('m', 'a', 'b', ',', ',', '=', '=', 'é', 'time');
  // `\q` is not an escape, but its backslash forces the escape path.
  const careful = (text: string) => {
    const key = read(String.raw`\q${text}`);
    return typeof key === 'string' ? key : { ...key, measurement: key.measurement.slice(2) };
  };
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 12 }), (pieces) => {
      const text = `m${pieces.join('')}`;
      const key = read(text);
      if (typeof key === 'string') expect(key).toBe(careful(text));
      else {
        const { text: written, ...rest } = key;
        expect(rest).toEqual(careful(text));
        expect(written ?? writeSeriesKey(rest)).toBe(writeSeriesKey(rest));
      }
    }),
    { numRuns: 5000, seed: 1 },
  );
});
