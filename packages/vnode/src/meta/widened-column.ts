import { mayWiden, type Column, type SqlType } from '@tdnode/common';
import type { MetaSchema } from './meta.ts';

/** Finds a column that is wider than a reader expects, and so may have values that the reader cannot hold. */
export function findWidenedColumn(
  { schema, typeOf }: MetaSchema,
  expected: readonly Pick<Column, 'colId' | 'type'>[],
): Column | undefined {
  for (const { colId, type } of expected) {
    const own = (typeOf[colId] || type) as SqlType;
    if (own !== type && mayWiden(type, own))
      return schema.columns.find((column) => column.colId === colId);
  }
  return undefined;
}
