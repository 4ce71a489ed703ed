import { expect, test } from 'vitest';
import { decodeTableNames, encodeChanges } from './changes.ts';
import { tagValueHash, valueHashOf } from './tag-value-hash.ts';

const VALUES = [7, -1.5, 2n ** 63n, Buffer.from('north')];

test('the hashes are those that mnodes have stored', () => {
  expect(VALUES.map((value) => tagValueHash(5, 2, valueHashOf(value)))).toEqual([
    748352540, 4121954671, 2375800362, 3166397952,
  ]);
});

test('equal numbers have one hash', () => {
  expect([7n, -0, 2 ** 63].map(valueHashOf)).toEqual([7, 0, 2n ** 63n].map(valueHashOf));
});

test('a payload gives the hashes of its values', () => {
  const tables = [{ uid: 6, name: 't', tags: [null, ...VALUES] }];
  const [created] = decodeTableNames(
    encodeChanges([{ kind: 'createTables', schemaUid: 5, tables }]),
  );
  expect(created.tables[0].tags).toEqual([undefined, ...VALUES.map(valueHashOf)]);
});
