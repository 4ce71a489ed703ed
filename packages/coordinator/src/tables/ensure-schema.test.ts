import { SqlType, invalidOperation } from '@tdnode/common';
import { expect, test } from 'vitest';
import { compareSchema, ensureSchema } from './ensure-schema.ts';

/** From `columns | tags`, each as `name type length`. */
function layoutOf(text: string) {
  const [columns, tags = []] = text.split(' | ').map((list) =>
    list.split(', ').map((column) => {
      const [name, type, bytes = 8] = column.split(' ');
      return { name, type: SqlType[type.toUpperCase()], bytes: Number(bytes) };
    }),
  );
  return { columns, tags };
}

const schema = layoutOf('ts timestamp, v int, s binary 9000 | g int, plant nchar 2');

function wantedTable(text: string) {
  const shape = layoutOf(text);
  return { name: 'm', isSupertable: shape.tags.length > 0, shape: () => shape };
}

function scopeWith(mnode = {}) {
  const tables = async () => [{ kind: 'stable', schema }];
  return { db: 'd', environment: { mnode: { tables, ...mnode } } };
}

test.each([
  ['ts timestamp, s binary 10 | g int', []],
  [
    'ts timestamp, a`b int, s binary 9001 | h bool',
    [
      'alter table d.m add column `a``b` int',
      'alter table d.m modify column s binary(9001)',
      'alter table d.m add tag h bool',
    ],
  ],
  ['ts timestamp, v bigint | g int', ['alter table d.m modify column v bigint']],
  ['ts timestamp, v smallint | g tinyint', []],
  ['ts timestamp, w int, v float | g int', 'column v is FLOAT, but INT at the target'],
  ['ts timestamp, v int | g bigint', 'tag g is BIGINT, but INT at the target'],
  ['ts timestamp, g int | h int', 'column g is a tag at the target'],
  ['time timestamp, v int | g int', 'its timestamp is named time, but ts at the target'],
  ['ts timestamp, v int', "the target's d.m is a supertable"],
  ['ts timestamp, v int | j json', expect.stringContaining('must be the only tag')],
  [
    'ts timestamp, w int, t binary 60000 | g int',
    expect.stringMatching(/would take 690\d\d bytes/),
  ],
])('%s', async (text, expected) => {
  const state = await compareSchema(scopeWith(), wantedTable(text));
  expect(state.reason ?? state.statements ?? []).toEqual(expected);
});

test.each([
  ['another writer has made the change', 'w', 'fits'],
  ['the change stays undone', 'v', 'conflict'],
])('after a refusal, %s', async (_, column, kind) => {
  let current = schema;
  const scope = scopeWith({
    tables: async () => [{ kind: 'stable', schema: current }],
    execute: async () => {
      current = layoutOf(`ts timestamp, ${column} int | g int`);
      throw invalidOperation('duplicated column names');
    },
  });
  const wanted = wantedTable('ts timestamp, w int | g int');
  expect(await ensureSchema(scope, wanted, { creates: true })).toMatchObject({ kind });
});
