/** What editors complete from, against the manual's grammar and the recorded statements. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readCorpus } from '../../test/corpus.ts';
import { SQL_WORDS } from '../lexer/words.ts';
import { canFollow } from './can-follow.ts';

test("every word of the manual's grammar is listed, once", () => {
  const page = readFileSync(
    new URL('../../../../docs/reference/grammar.md', import.meta.url),
    'utf8',
  );
  const words = Array.from(page.matchAll(/'([a-z_]{2,})'/gu), ([, word]) => word!);
  expect(words).toContain('undrop');
  expect(words.filter((word) => !SQL_WORDS.includes(word))).toEqual([]);
  expect(new Set(SQL_WORDS).size).toBe(SQL_WORDS.length);
});

test('each keyword of an executed statement that is no query can follow the words before it', () => {
  const executed = readCorpus().filter(({ code, superseded }) => code === 0 && !superseded);
  const starts = executed.map(({ sql }) => /^[\w .]*/u.exec(sql.toLowerCase())![0]);
  for (const start of new Set(starts.filter((one) => !one.includes('select')))) {
    const words = start.split(' ');
    const missed = words.filter(
      (word, i) => SQL_WORDS.includes(word) && !canFollow(words.slice(0, i).join(' '), word),
    );
    expect(missed, start).toEqual([]);
  }
});

test.each([
  ['backup', 'cluster database'],
  ['kill', 'connection job query stream'],
  ['pause', 'alert inflow pipe source'],
  ['show create', 'database stable table tsma user view'],
  ['drop table if', 'exists'],
  ['nonsense', ''],
])('after %j come %j', (before, expected) => {
  const words = SQL_WORDS.filter((word) => canFollow(before, word));
  expect(words.toSorted().join(' ')).toBe(expected);
});
