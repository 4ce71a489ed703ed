/**
 * Checks that the reference pages match the tables. If this fails, run `npm run build && node
 * scripts/gen-docs.mjs`.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { configPage, errorsPage } from './pages.ts';

const page = (name: string): string =>
  readFileSync(new URL(`../../../../docs/reference/${name}`, import.meta.url), 'utf8');

test('config.md matches the parameter table', () => expect(page('config.md')).toBe(configPage()));
test('errors.md matches the error table', () => expect(page('errors.md')).toBe(errorsPage()));
