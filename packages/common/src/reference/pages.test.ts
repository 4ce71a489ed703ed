/**
 * Checks that the reference pages match the tables. If this fails, run `npm run build && node
 * scripts/gen-docs.mjs`.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { configPage, errorsPage, withDbOptions } from './pages.ts';
import { symbolsInSources } from './source-symbols.ts';

const page = (name: string): string =>
  readFileSync(new URL(`../../../../docs/reference/${name}`, import.meta.url), 'utf8');

test('config.md matches the parameter table', () => expect(page('config.md')).toBe(configPage()));
test('errors.md matches the error table', () => {
  const symbols = symbolsInSources(path.resolve(import.meta.dirname, '../../..'));
  expect(page('errors.md')).toBe(errorsPage(symbols));
});
test('database-options.md matches the table of options', () => {
  expect(page('database-options.md')).toBe(withDbOptions(page('database-options.md')));
});
