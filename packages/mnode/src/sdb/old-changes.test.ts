import { SqlType } from '@tdnode/common';
import { decodeChanges, encodeChanges } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { withTagIds } from './old-changes.ts';

test.each([
  ['the same tags', [1, 3], 4, [1, 3], [10, 20]],
  ['a tag added since', [1, 2, 3], 4, [1, 2], [10, 20]],
  ['the first tag dropped since', [2], 3, [1, 2], [10, 20]],
  ['several tags dropped, which makes the positions ambiguous', [3], 4, [], []],
])('infers the tag ids of two positional values with %s', (_, ids, nextTagId, tagIds, tags) => {
  const columns = ids.map((colId) => ({ colId, name: `t${colId}`, type: SqlType.INT, bytes: 4 }));
  const schema = { version: 2, columns: [], tags: columns };
  const tables = [{ uid: 9, name: 'a', tags: [10, 20] }];
  const payload = encodeChanges([{ kind: 'createTables', schemaUid: 5, tables }]);
  const changes = decodeChanges(withTagIds(payload, () => ({ schema, nextTagId })));
  expect(changes.map((change) => ({ ...change, tables: [...change.tables] }))).toMatchObject([
    { layout: { tagIds }, tables: [{ uid: 9, tags }] },
  ]);
});
