import type { SqlType } from '@tdnode/common';
import type { ScanSpec } from '@tdnode/query';
import type { MetaSchema } from './meta.ts';

/** The types of a scan's columns. One that the schema lacks has the type that the query expects. */
export function scannedTypes(
  { typeOf }: MetaSchema,
  { colIds, columns }: Pick<ScanSpec, 'colIds' | 'columns'>,
): SqlType[] {
  return colIds.map((colId, i) => (typeOf[colId] || columns[i]!.type) as SqlType);
}
