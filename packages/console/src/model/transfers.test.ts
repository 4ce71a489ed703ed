import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { createPipeSql, createSourceSql, faultsFirst } from './transfers.ts';

const AWKWARD = String.raw`It's \n "a" ${'`'}b; -- 北`;

test('what is typed into the forms stays text', () => {
  const names = [
    'name',
    'db',
    'supertable',
    'topic',
    'time',
    'targetDb',
    'tag',
    'tagValue',
    'prefix',
  ];
  const values = Object.fromEntries(names.map((name) => [name, AWKWARD]));
  const table = { db: AWKWARD, name: AWKWARD };
  const source = createSourceSql({
    ...values,
    broker: ' Hall ',
    format: 'json',
    timeForm: 's',
    clauses: 'qos 0',
  });
  expect(parseStatement(source, { dialect: 2 })).toMatchObject({
    name: AWKWARD,
    broker: 'hall',
    topic: [{ filter: AWKWARD }],
    into: table,
    time: { path: AWKWARD, form: 's' },
    qos: 0,
  });
  const pipe = { ...values, target: 'Centre', deletes: 'yes' };
  expect(parseStatement(createPipeSql({ ...pipe, rate: '64' }), { dialect: 2 })).toMatchObject({
    source: { table },
    target: 'centre',
    targetDb: AWKWARD,
    tag: { name: AWKWARD, value: AWKWARD },
    prefix: AWKWARD,
    withDeletes: true,
    rateKiB: 64,
  });
  expect(() =>
    parseStatement(createPipeSql({ ...pipe, rate: '1 -- MiB' }), { dialect: 2 }),
  ).toThrow('Syntax error');
});

test('empty fields add no clause', () => {
  expect(createPipeSql({ name: 'p', db: 'd', target: 'c', deletes: 'no', rate: ' ' })).toBe(
    'create pipe p from database d to c',
  );
});

test('faults are listed first', () => {
  const rows = ['running', 'degraded', 'paused', 'failing'].map((status, name) => ({
    name,
    status,
  }));
  expect(faultsFirst(rows).map(({ name }) => name)).toEqual([1, 3, 0, 2]);
});
