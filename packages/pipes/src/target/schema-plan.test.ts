import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { planSchema, withPipeTag } from './schema-plan.ts';

/** From `columns | tags`, each as `name type length`. */
function layoutOf(text: string) {
  const [columns, tags = []] = text.split(' | ').map((list) =>
    list.split(', ').map((column) => {
      const [name, type, bytes = 8] = column.split(' ');
      return { name, type: SqlType[type.toUpperCase()], bytes: Number(bytes) };
    }),
  );
  return { name: 'm', isSupertable: tags.length > 0, columns, tags };
}

const schema = layoutOf('ts timestamp, v int, s binary 9000 | g int, plant nchar 2');

test.each([
  ['ts timestamp, s binary 10 | g int', []],
  [
    'ts timestamp, a`b int, s binary 9001 | h bool',
    [
      'alter table m add column `a``b` INT',
      'alter table m modify column s BINARY(9001)',
      'alter table m add tag h BOOL',
    ],
  ],
  ['ts timestamp, w int, v bigint | g int', 'column v is BIGINT, but INT at the target'],
  ['ts timestamp, g int | h int', 'column g is a tag at the target'],
  ['time timestamp, v int | g int', 'its timestamp is named time, but ts at the target'],
  ['ts timestamp, v int', "the target's m is a supertable"],
  ['ts timestamp, v int | j json', expect.stringContaining('must be the only tag')],
  [
    'ts timestamp, w int, t binary 60000 | g int',
    expect.stringMatching(/would take 690\d\d bytes/),
  ],
])('%s', (text, expected) => {
  const existing = { kind: 'stable', schema };
  expect(
    planSchema(
      'm',
      withPipeTag(layoutOf(text), { name: 'plant', value: '北京' }, existing),
      existing,
    ),
  ).toEqual(expected);
});
