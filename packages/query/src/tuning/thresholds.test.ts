import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import * as thresholds from './thresholds.ts';

const SOURCE = path.resolve(import.meta.dirname, '..');
const PLANNER_AND_OPERATORS =
  /^(?:distribute|exec|logical|operators|physical|plan|rollup|rules|sort|window)\/.*(?<!\.test)\.ts$/u;

/** The names that match the pattern's first group, in the planner and the operators. */
function namesMatching(pattern: RegExp): string[] {
  return readdirSync(SOURCE, { recursive: true, encoding: 'utf8' })
    .filter((file) => PLANNER_AND_OPERATORS.test(file))
    .flatMap((file) => [...readFileSync(path.join(SOURCE, file), 'utf8').matchAll(pattern)])
    .map(([, name]) => name!)
    .toSorted();
}

test('each usual value lies between a least and a different greatest one', () => {
  const wrong = Object.entries(thresholds).filter(
    ([, { value, least, greatest }]) => !(least <= value && value <= greatest && least < greatest),
  );
  expect(wrong).toEqual([]);
});

test('no threshold is declared elsewhere', () => {
  const likeThreshold =
    /^(?:export )?const ((?:MIN|MAX|FEW|MANY|SMALL|LARGE|SHORT|LONG|SHARE)_\w+) = \d/gmu;
  // These are limits that refuse a statement, and properties of an algorithm.
  expect(namesMatching(likeThreshold)).toEqual([
    'MAX_RADIX_ROWS',
    'MAX_SAMPLES',
    'MAX_SCALE',
    'MAX_TEXT_BYTES',
    'SMALL_QUERY_BYTES',
  ]);
});

test('no module keeps the value that a threshold had when it was loaded', () => {
  expect(namesMatching(/^(?:export )?const (\w+) = .*\b[A-Z_]+\.value\b/gmu)).toEqual([]);
});
