import { SqlType, typeWidth } from '@tdnode/common';
import { encodeChanges, type Change } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { Meta } from '../meta/meta.ts';
import { selectTables } from './select-tables.ts';

function tableWith(valueType: SqlType): Change[] {
  const columns = [SqlType.TIMESTAMP, valueType].map((type, i) => ({
    name: `c${i}`,
    colId: i + 1,
    type,
    bytes: typeWidth(type),
  }));
  return [
    {
      kind: 'putSchema',
      uid: 1,
      name: 't',
      isStable: false,
      schema: { version: 1, columns, tags: [] },
    },
    { kind: 'createTables', schemaUid: 1, tables: [{ uid: 1, name: 't', tags: [] }] },
  ];
}

test('rows are restored into a wider column, but not into a narrower one', () => {
  const image = new Meta();
  image.applyAll(tableWith(SqlType.INT));
  const restoreAs = (type: SqlType) =>
    selectTables(image, { catalog: encodeChanges(tableWith(type)), uidShift: 0 }, undefined);
  expect(restoreAs(SqlType.BIGINT).meta.tables.size).toBe(1);
  expect(() => restoreAs(SqlType.SMALLINT)).toThrow('restore failed');
});
