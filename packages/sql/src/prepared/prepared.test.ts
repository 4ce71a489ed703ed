import { describe, expect, test } from 'vitest';
import { boundTableName } from './bound-names.ts';
import { isPreparedInsert, parsePreparedInsert } from './prepared-insert.ts';

describe('a prepared insert', () => {
  test('names its table, or leaves it to be bound', () => {
    const named = parsePreparedInsert('INSERT INTO db.`T 1` (ts, a) VALUES (?, ?);', {
      dialect: 2,
    });
    expect(named).toMatchObject({ table: { db: 'db', name: 'T 1' }, columns: ['ts', 'a'] });
    expect(named).toMatchObject({ using: undefined, values: 2 });
    const open = parsePreparedInsert(
      "insert into ? using s (place, n) tags (?, 'x') values (?, ?, ?)",
      { dialect: 2 },
    );
    expect(open.table).toBeUndefined();
    expect(open.using).toMatchObject({ supertable: { name: 's' }, tagNames: ['place', 'n'] });
    expect(open.using!.tags).toMatchObject([undefined, { form: 'string', text: 'x' }]);
    expect(open.values).toBe(3);
  });

  test('has one row, and a ? for each value', () => {
    for (const [sql, found] of [
      ['insert into t values (?, 1)', '"1"'],
      ['insert into t values (?) (?)', '"("'],
      ['insert into t values ()', '")"'],
      ['insert into ?', 'the end of the statement'],
    ] as const)
      expect(() => parsePreparedInsert(sql, { dialect: 2 }), sql).toThrow(
        expect.objectContaining({ code: 534, detail: expect.stringContaining(`found ${found}`) }),
      );
    expect([isPreparedInsert(' import into t'), isPreparedInsert('select ?')]).toEqual([
      true,
      false,
    ]);
  });
});

test('a bound table name is parsed as in a statement, or else taken literally', () => {
  expect(boundTableName('D1001')).toEqual({ db: undefined, name: 'd1001' });
  expect(boundTableName('Power.`D``1`')).toEqual({ db: 'power', name: 'D`1' });
  expect(boundTableName('sensor-1.a')).toEqual({ db: undefined, name: 'sensor-1.a' });
  for (const name of ['``', '``.a', 'a.``'])
    expect(boundTableName(name)).toEqual({ db: undefined, name });
});
