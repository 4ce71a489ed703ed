import type { SqlType } from '@tdnode/common';
import type { ScanSpec } from '@tdnode/query';
import type { MetaSchema } from './meta.ts';

/** The types of a scan's columns. One that the schema lacks has the type that the query expects. */
export function scannedTypes(
  { typeOf }: MetaSchema,
  { colIds, columns }: Pick<ScanSpec, 'colIds' | 'columns'>,
): SqlType[] {
  // A loop instead of `map`: the result of `map` changes its hidden class when V8 optimizes this
  // function, and all code that reads the result is then compiled again.
  const types: SqlType[] = [];
  for (let i = 0; i < colIds.length; i++)
    types.push((typeOf[colIds[i]!] || columns[i]!.type) as SqlType);
  return types;
}
