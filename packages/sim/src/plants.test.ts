/** Most planted bugs run only in `npm run test:full`, so a change to their code is noticed here. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PLANTS, plantedChange } from './plants.ts';

test.each(PLANTS)('the planted bug "%s" has exactly one place in the source', (plant) => {
  const { file, from } = plantedChange(plant);
  const source = readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');
  expect(source.split(from).length - 1, `places in ${file} that read "${from}"`).toBe(1);
});
