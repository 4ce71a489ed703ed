import { expect, test } from 'vitest';
import { EncodedTables } from './new-tables.ts';
import { encodedValueHash, tagValueHash, valueHashOf } from './tag-value-hash.ts';

const VALUES = [7, -1.5, 2n ** 63n, Buffer.from('north')];

test('the hashes are those that mnodes have stored', () => {
  expect(VALUES.map((value) => tagValueHash(5, 2, valueHashOf(value)))).toEqual([
    748352540, 4121954671, 2375800362, 3166397952,
  ]);
});

test('equal numbers have one hash', () => {
  expect([7n, -0, 2 ** 63].map(valueHashOf)).toEqual([7, 0, 2n ** 63n].map(valueHashOf));
});

test('an encoded value has the hash of the decoded one', () => {
  const table = EncodedTables.of([{ uid: 6, name: 't', tags: VALUES }]).rows();
  table.next();
  const hashes = VALUES.map((_, i) => encodedValueHash(table.bytes, table.tagAt[i]));
  expect(hashes).toEqual(VALUES.map(valueHashOf));
});
