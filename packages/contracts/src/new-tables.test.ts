import { CorruptionError, SqlType, type TagValue } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeChanges, encodeChanges } from './changes.ts';
import { isNullAt, valueAt } from './encoded-tags.ts';
import { EncodedTables } from './new-tables.ts';
import { encodedTagHash, tagHashOf } from './tag-hash.ts';

const tag: fc.Arbitrary<TagValue> = fc.oneof(
  fc.constant(null),
  fc.double(),
  fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n),
  fc.uint8Array({ maxLength: 300, size: 'max' }),
);
const table = fc.record({
  uid: fc.maxSafeNat(),
  name: fc.string({ unit: 'grapheme' }),
  tags: fc.array(tag),
});

test('tables that are read in place have the names, values and tag hashes of the decoded ones', async () => {
  const type = fc.constantFrom(SqlType.FLOAT, SqlType.DOUBLE);
  await fc.assert(
    fc.property(fc.array(table), type, (tables, type) => {
      const rows = EncodedTables.of(tables).rows();
      for (const { uid, name, tags } of tables) {
        expect(rows.next()).toBe(true);
        const { bytes, tagAt } = rows;
        expect([rows.uid, Buffer.from(rows.name).toString()]).toEqual([uid, name]);
        expect(tagAt.slice(0, rows.tagCount).map((at) => valueAt(bytes, at))).toEqual(tags);
        const columns = tags.map((_, colId) => ({ colId, name: `t${colId}`, type, bytes: 8 }));
        const offsetOf = (colId: number) => (isNullAt(bytes, tagAt[colId]) ? -1 : tagAt[colId]);
        expect(encodedTagHash(columns, bytes, offsetOf)).toBe(tagHashOf(columns, tags));
      }
      expect(rows.next()).toBe(false);
    }),
  );
});

test.each([
  ['a name that is not UTF-8', 3, 'not UTF-8'],
  ['an unknown kind of value', 1, 'unknown kind of value 255'],
])('%s is found when the change is read', (_, fromEnd, message) => {
  const tables = [{ uid: 6, name: 't', tags: [null] }];
  const payload = encodeChanges([{ kind: 'createTables', schemaUid: 5, tables }]);
  payload[payload.length - fromEnd] = 0xff;
  expect(() => decodeChanges(payload)).toThrow(CorruptionError);
  expect(() => decodeChanges(payload)).toThrow(message);
});
