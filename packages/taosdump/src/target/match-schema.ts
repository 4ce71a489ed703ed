/** Pairs the columns and tags of a dump with those of a table in the cluster, by name. Pure. */
import { typeName } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import { printName } from '@tdnode/sql';
import { isConvertible } from '../format/convert-cell.ts';
import type { TableSchemaDef } from '../format/manifest.ts';

/** A column or tag of the dump, and where its values go. */
export interface ColumnMatch {
  readonly dumped: ColumnDef;
  /** The dump's own definition if the table lacks it. */
  readonly target: ColumnDef;
  /** Its position among the table's columns or tags; -1 if the table lacks it. */
  readonly at: number;
}

/** The pairs, in the dump's order. */
export interface SchemaMatch {
  readonly columns: readonly ColumnMatch[];
  readonly tags: readonly ColumnMatch[];
  /** Why the table cannot accept the dump's rows, whatever their values. */
  readonly conflicts: readonly string[];
}

const KINDS = { stable: 'a supertable', normal: 'a normal table' } as const;

/** The first columns, which hold the time, are paired whatever their names. */
export function matchSchema(dump: TableSchemaDef, table: TableSchemaDef): SchemaMatch {
  if (dump.kind !== table.kind) {
    const conflict = `it is ${KINDS[table.kind]}, and ${KINDS[dump.kind]} in the dump`;
    return { columns: [], tags: [], conflicts: [conflict] };
  }
  const conflicts: string[] = [];
  const match = (dumped: ColumnDef, noun: 'column' | 'tag'): ColumnMatch => {
    const [own, others] =
      noun === 'tag' ? [table.tags, table.columns] : [table.columns, table.tags];
    const isTime = dumped === dump.columns[0];
    const named = own.findIndex(({ name }) => name === dumped.name);
    const at = isTime ? 0 : named;
    const target = own[at] ?? dumped;
    const what = `${noun} ${printName(dumped.name)}`;
    if (others.some(({ name }) => name === dumped.name))
      conflicts.push(`${what} of the dump is a ${noun === 'tag' ? 'column' : 'tag'} there`);
    else if (noun === 'column' && named >= 0 && isTime !== (named === 0))
      conflicts.push(`${what} is the first column ${isTime ? 'in the dump' : 'there'} only`);
    else if (!isConvertible(dumped.type, target.type))
      conflicts.push(
        `${what} is ${typeName(target.type)}, and ${typeName(dumped.type)} in the dump`,
      );
    return { dumped, target, at };
  };
  return {
    columns: dump.columns.map((column) => match(column, 'column')),
    tags: dump.tags.map((tag) => match(tag, 'tag')),
    conflicts,
  };
}
