/**
 * A cache hit must give the tree that the parser would. Each recorded statement is parsed after
 * variants with other literals.
 */
import { TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { isInsert, readCorpus, withoutSpans } from '../../test/corpus.ts';
import { ParseCache, parseStatement } from '../index.ts';
import type { Statement } from '../index.ts';

function treeOf(parse: (sql: string) => Statement, sql: string): unknown {
  try {
    const { shape: _, ...tree } = parse(sql) as Statement & { readonly shape?: object };
    return withoutSpans(tree as Statement);
  } catch (error) {
    if (error instanceof TaosError) return error.code;
    throw error;
  }
}

/** Changes the digits, including those of names, and the letters in strings. */
function withOthers(sql: string): string {
  return sql
    .replaceAll(/\d+\b/g, (digits) => `${digits}7`)
    .replaceAll(/'([^'\\]*)'/g, (_, text: string) => `'${text.toUpperCase()}'`);
}

test('every recorded select gives the same tree after its variants were cached', () => {
  const selects = new ParseCache();
  let known = 0;
  for (const { sql } of readCorpus()) {
    if (isInsert(sql)) continue;
    const other = withOthers(sql);
    for (const text of [other, other, sql, other, sql, sql])
      expect(
        treeOf((one) => selects.parse(one, { dialect: 2 }), text),
        text,
      ).toEqual(treeOf((one) => parseStatement(one, { dialect: 2 }), text));
    if (treeOf((one) => parseStatement(one, { dialect: 2 }), sql) instanceof Object) {
      const statement = selects.parse(sql, { dialect: 2 });
      if (statement.kind === 'select' && statement.shape !== undefined) known++;
    }
  }
  expect(known).toBeGreaterThan(500);
});

test('selects that differ only in literals of where share a shape', () => {
  const selects = new ParseCache();
  const shapeOf = (sql: string): object | undefined => {
    const statement = selects.parse(sql, { dialect: 2 });
    return statement.kind === 'select' ? statement.shape : undefined;
  };
  const ask = (name: string, from: number, rest: string): string =>
    `select max(a) from t where name = '${name}' and ts >= ${from} ${rest}`;
  expect(shapeOf(ask('a', 1, 'limit 5'))).toBeUndefined(); // the first occurrence is not cached
  selects.parse(ask('b', 20, 'limit 5'), { dialect: 2 });
  const shape = shapeOf(ask('c', 300, 'limit 5'));
  expect(shape).toBeDefined();
  expect(shapeOf(ask('', 0, 'limit 5'))).toBe(shape);
  for (const other of [
    ask('c', 300, 'limit 6'),
    ask("c''", 300, 'limit 5'),
    ask('c', 1.5, 'limit 5'),
  ])
    expect(shapeOf(other), other).not.toBe(shape);
});

test('tables that differ in trailing digits share a shape, unless a column is qualified', () => {
  const selects = new ParseCache();
  const read = (sql: string): Statement => selects.parse(sql, { dialect: 2 });
  for (const table of ['d1', 'd2', 'd10']) read(`select last(v1) from db.${table} where v1 > 1`);
  const other = read('select last(v1) from db.d1001 where v1 > 2');
  expect(other).toHaveProperty('shape');
  expect(other).toMatchObject({ branches: [{ from: [{ db: 'db', name: 'd1001' }] }] });
  for (const table of ['d1', 'd1', 'd1']) read(`select d1.v from ${table}`);
  const { shape } = read('select d1.v from d1');
  expect(shape).toBeDefined();
  expect(read('select d1.v from d2').shape).not.toBe(shape);
});
