/** `rand`: uniform random numbers, from the system or from a seed. */
import { randomInt } from 'node:crypto';
import { seededRandom } from '@tdnode/common';
import { asNumbers } from '../functions/ranges.ts';
import type { ScalarFunction } from './scalar-function.ts';
import { DOUBLE, isNumber } from './value-types.ts';

export const rand: ScalarFunction = {
  name: 'rand',
  aliases: ['random'],
  doc: {
    usage: 'rand(), rand(seed)',
    description:
      'A random number from 0 up to 1 for each row. A literal seed starts a fixed sequence in each vgroup. Any other seed gives the first number of its sequence, so equal seeds give equal numbers.',
    example: 'select a, rand(a) from t2',
  },
  arity: [0, 1],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  isVolatile: true,
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate([seed], { from, to, compiled }) {
    const data = new Float64Array(to);
    if (seed !== undefined && seed.constant === undefined) {
      const seeds = asNumbers(seed.vector, from, to);
      for (let i = from; i < to; i++) data[i] = seededRandom(seeds[i]!).next();
    } else {
      const random = compiled(() =>
        seededRandom(seed === undefined ? randomInt(2 ** 32) : Number(seed.constant)),
      );
      for (let i = from; i < to; i++) data[i] = random.next();
    }
    return { kind: 'f64', data, nullCount: -1 };
  },
};
