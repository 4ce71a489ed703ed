import { expect, test } from 'vitest';
import { parseStatement } from '../parser/statement.ts';

function detailOf(sql: string): string | undefined {
  try {
    parseStatement(sql, { dialect: 2 });
    return undefined;
  } catch (error) {
    return (error as { detail?: string }).detail;
  }
}

test.each([
  ['create\u00a0table t (ts timestamp, v int)', 'U+00A0 (no-break space), at character 7'],
  ['\u3000select 1', 'U+3000 (ideographic space), at character 1'],
  ['select v\u200b from t', 'U+200B (zero-width space), at character 9'],
  ["select '\u00a0' from t left\u2009join u on t.ts = u.ts", 'U+2009, at character 23'],
  ['select 1;\u00a0drop table t', 'U+00A0 (no-break space), at character 10'],
])('an invisible character is named: %s', (sql, named) => {
  expect(detailOf(sql)).toContain(named);
});

test.each(["select '\u00a0', `a\u00a0b` from t -- \u00a0", 'select 1;\u00a0\u200b'])(
  'strings, names, comments and the text after the end may have one: %s',
  (sql) => {
    expect(detailOf(sql)).toBeUndefined();
  },
);
