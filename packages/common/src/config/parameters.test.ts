/**
 * Checks that every parameter of TDengine 2.1.2 exists with the same range and default, as listed
 * in `testdata/parameters-2.1.2.tsv`. Defaults that depend on the host or build are in parentheses
 * there.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Parameter } from './parameters.ts';
import { defaultConfig } from './load.ts';
import { parameters } from './parameters.ts';

const file = new URL('../../testdata/parameters-2.1.2.tsv', import.meta.url);
const rows = readFileSync(file, 'utf8')
  .trim()
  .split('\n')
  .slice(1)
  .map((line) => line.split('\t') as [string, string, string, string]);
const ours: Readonly<Record<string, Parameter>> = parameters;

/** The maximum of each parameter whose range is wider than in 2.1.2. */
const wider: Readonly<Record<string, number>> = { update: 2 };
/** The minimum of each such parameter. */
const lower: Readonly<Record<string, number>> = { restfulRowLimit: 0 };
const compatible: Readonly<Record<string, unknown>> = defaultConfig({ compatibleWith: 2.1 });

test('the list is complete', () => expect(rows).toHaveLength(108));

test.each(rows)('%s', (name, defaultValue, min, max) => {
  const row = ours[name]!;
  if (row.kind === 'number') {
    expect([compatible[name], row.min, row.max]).toEqual([
      Number(defaultValue),
      lower[name] ?? Number(min),
      wider[name] ?? Number(max),
    ]);
    return;
  }
  if (max !== '') expect(`len<=${row.maxLength}`).toBe(max);
  if (!defaultValue.includes('(')) expect(row.default).toBe(defaultValue);
});
