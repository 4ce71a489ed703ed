/** The statement under the cursor is the one that runs. */
import { expect, test } from 'vitest';
import { joinStatements, statementAt, statementsOf } from './statements.ts';

const text = `select ';' from t; -- a; comment
insert into t values (now, "a\\";b"); /* ; */ show \`a;b\`.tables`;

test('semicolons in quotes and comments do not end a statement', () => {
  expect(statementsOf(text).map(({ from, to }) => text.slice(from, to))).toEqual([
    "select ';' from t",
    '-- a; comment\ninsert into t values (now, "a\\";b")',
    '/* ; */ show `a;b`.tables',
  ]);
});

test('finds the statement at or before the cursor', () => {
  const at = (cursor: number): string => {
    const { from, to } = statementAt(text, cursor)!;
    return text.slice(from, to);
  };
  expect(at(0)).toBe("select ';' from t");
  expect(at(text.indexOf(';', 12))).toBe("select ';' from t");
  expect(at(text.length)).toContain('show');
  expect(statementAt(' ; /* a */ -- b', 1)).toBeUndefined();
});

test('a trailing comment does not merge joined statements', () => {
  expect(joinStatements(['a -- x', 'b', 'c'])).toBe('a -- x\n;\nb;\nc');
});
