/** Searches of the project's own manual. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { buildSite } from '../site/site.ts';
import { ENTRIES_URL } from './entry.ts';
import { excerpt } from './excerpt.ts';
import { openSearch, type Search } from './search.ts';

const ROOT = path.resolve(import.meta.dirname, '../../../..');
let search: Search;

beforeAll(async () => {
  const read = (file: string) => readFileSync(path.join(ROOT, file));
  const files = buildSite(read, { version: '', scriptUrl: '', styleUrl: '' });
  const { content } = files.find(({ url }) => url === ENTRIES_URL)!;
  search = await openSearch(JSON.parse(content.toString()));
});

test.each([
  ['pivot', 'query/pivot'],
  ['PIVOT', 'query/pivot'],
  ['pivto', 'query/pivot'],
  ['insert', 'write/insert'],
  ['asof join', 'query/joins#asof-joins'],
  ['how do I restore a backup', 'operate/restore'],
  ['disk full', 'operate/disks'],
  ['memoryLimit', 'reference/config#memorylimit'],
  ['max_size', 'reference/database-options#max_size'],
  ['histogram_quantile', 'reference/functions#histogram_quantile'],
  ['0x0362', 'reference/errors#mnd_invalid_table_name'],
])('"%s" finds %s among its first three hits', (query, url) => {
  const urls = search(query, 3).map(({ entry }) => entry.url);
  expect(urls).toContainEqual(expect.stringContaining(`/manual/${url}`));
});

test.each(['', ' ', '*', '(((', 'qqqqzzzz', 'q'.repeat(100_000)])('%# finds nothing', (query) => {
  expect(search(query, 3)).toEqual([]);
});

test('an excerpt begins with the sentence that matches, and ends after a whole word', () => {
  const text = 'One two. Three four five six.';
  const entry = { kind: 'section', url: '', page: '', heading: 'Six', text, details: '' } as const;
  expect(excerpt({ entry, terms: ['four'] }, 12)).toBe('Three four …');
  expect(excerpt({ entry, terms: ['six'] }, 100)).toBe(text);
});
