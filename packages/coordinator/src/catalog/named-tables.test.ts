import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { namedTables } from './named-tables.ts';

test.each<[string, readonly string[] | undefined]>([
  ["select * from s where tbname = 'D1'", ['D1', 'd1']],
  ["select * from s where ts > 1 and tbname in ('a', 'b') and g = 1", ['a', 'b']],
  ['select * from s where tbname in (`D 1`)', ['D 1']],
  ["select * from s where tbname in ('a') or g = 1", undefined],
  ["select * from s where tbname like 'a%'", undefined],
  ["select * from s where tbname <> 'a'", undefined],
  ["select * from s where g = 'a'", undefined],
  ['select * from s', undefined],
  ["select * from s, t where s.ts = t.ts and s.tbname = 'a'", undefined],
  ["select * from s where tbname = 'a' union all select * from s", undefined],
  ["select * from (select * from s) where tbname = 'a'", undefined],
])('%s names %j', (sql, names) => {
  expect(namedTables(parseStatement(sql, { dialect: 2 }) as SelectStatement)).toEqual(names);
});
