/**
 * Maps the placeholders of a prepared INSERT to columns and tags, which connectors request when
 * they prepare it.
 */
import { invalidOperation, type Column, type Schema } from '@tdnode/common';
import type { PreparedInsert } from '@tdnode/sql';

/** The placeholders of a statement by kind, each kind in statement order. */
export interface BindFields {
  /**
   * The kind of each placeholder. The table name is bound either first or as the column `tbname`.
   */
  readonly order: readonly ('table' | 'tag' | 'column')[];
  readonly tags: readonly Column[];
  readonly columns: readonly Column[];
}

/** The pseudo-column of a supertable that holds the child table's name. */
export const TABLE_NAME = 'tbname';

/**
 * Matches the statement against the schema of its table or supertable. Throws TaosError 512 on a
 * mismatch.
 */
export function bindFieldsOf(insert: PreparedInsert, schema: Schema): BindFields {
  const order: ('table' | 'tag' | 'column')[] = insert.table === undefined ? ['table'] : [];
  const tags: Column[] = [];
  const { using } = insert;
  if (using !== undefined) {
    const all = using.tagNames?.map((name) => find(schema.tags, name, 'tag')) ?? schema.tags;
    if (all.length !== using.tags.length)
      throw mismatch(`${using.tags.length} values for ${all.length} tags`);
    using.tags.forEach((literal, i) => {
      if (literal !== undefined) return;
      order.push('tag');
      tags.push(all[i]!);
    });
  }
  const names = insert.columns ?? schema.columns.map(({ name }) => name);
  if (names.length !== insert.values)
    throw mismatch(`${insert.values} values for ${names.length} columns`);
  const columns: Column[] = [];
  for (const name of names) {
    const tag = using === undefined ? schema.tags.find((one) => one.name === name) : undefined;
    if (name === TABLE_NAME && insert.columns !== undefined) order.push('table');
    else if (tag !== undefined) {
      order.push('tag');
      tags.push(tag);
    } else {
      order.push('column');
      columns.push(find(schema.columns, name, 'column'));
    }
  }
  const time = schema.columns[0]!;
  if (!columns.includes(time)) throw mismatch(`the time "${time.name}" is missing`);
  return { order, tags, columns };
}

function find(columns: readonly Column[], name: string, what: string): Column {
  const column = columns.find((one) => one.name === name);
  if (column === undefined) throw mismatch(`there is no ${what} "${name}"`);
  return column;
}

function mismatch(detail: string): Error {
  return invalidOperation('invalid column name', detail);
}
