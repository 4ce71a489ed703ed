import { existsSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { MANUAL_PAGES } from '../src/model/manual.ts';

const DOCS = path.resolve(import.meta.dirname, '../../../docs');

test.each(Object.entries(MANUAL_PAGES))('%s links to docs/%s.md, which exists', (_topic, page) => {
  expect(existsSync(path.join(DOCS, `${page}.md`))).toBe(true);
});
