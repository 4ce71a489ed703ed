/** The search by lower bounds finds what trying every order finds. */
import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { smallestResiduals } from './residuals.ts';

const differences = (values: number[], undefinedRows: number): number[] =>
  values.map((value, i) => (i < undefinedRows ? 0 : (value - values[i - 1]!) | 0));

function packedBits(residuals: number[]): number {
  let bits = 0;
  for (let from = 0; from < residuals.length; from += 128) {
    const part = residuals.slice(from, from + 128);
    bits += part.length * (32 - Math.clz32(part.reduce((all, value) => all | value)));
  }
  return bits;
}

test('the smallest order is chosen, also where the samples mislead', () => {
  const random = seededRandom(8);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const chosen = new Set<number>();
  for (let round = 0; round < 500; round++) {
    const [noise, slope, curve] = [2 ** below(33), below(2) * below(1e4), below(2) * below(99)];
    const distances = Array.from({ length: 1 + below(round) }, (_, i) => {
      const isQuiet = round % 2 === 0 && i % 128 < 40;
      return (i * slope + i * i * curve + (isQuiet ? 0 : below(noise))) | 0;
    });
    const deltas = differences(distances, 1);
    const signed = [deltas, differences(deltas, 2)];
    const orders = [distances, ...signed.map((all) => all.map((d) => (d << 1) ^ (d >> 31)))];
    const bits = orders.map(packedBits);
    const origin = [0, -(2 ** 53), 2 ** 53 - 2 ** 32][round % 3]!;
    const values = Float64Array.from(distances, (distance) => origin + (distance >>> 0));
    const { order, residuals } = smallestResiduals(values, values.length, origin);
    expect(order).toBe(bits.indexOf(Math.min(...bits)));
    expect(residuals.subarray(0, values.length).join()).toBe(orders[order]!.join());
    chosen.add(order);
  }
  expect(chosen.size).toBe(3);
});
