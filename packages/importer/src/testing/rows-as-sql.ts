/** Prints typed rows as the INSERT statement that would store them, which tests can compare as text. */
import { SqlType, vectorValue } from '@tdnode/common';
import { quoteEscaped } from '@tdnode/sql';
import type { ImportedRows } from '../plan/table-schema.ts';
import { literalOf } from '../write/literal.ts';

/** A row, and the table and column names that precede it unless the previous row has the same. */
export interface PrintedRow {
  readonly clause: string;
  readonly values: string;
}

const HEADS = { overwrite: 'insert or replace into', ignore: 'insert or ignore into' };

/** Prints each row. Names are not quoted. */
export function printRows({ set, isByTags, omitted }: ImportedRows): PrintedRow[] {
  const { db, supertable, tagNames = [], columns, batch } = set;
  const printed: PrintedRow[] = [];
  for (const { name, rows, tags } of set.tables) {
    // A request does not have the types of its tags.
    const literals = tags.map((tag) => literalOf(tag, SqlType.NCHAR));
    const hasTbname = supertable !== undefined && !isByTags;
    const target = isByTags
      ? `/*+ by_tags */ ${db}.${name} using ${db}.${supertable} (${tagNames.join()}) tags (${literals.join()})`
      : `${db}.${supertable ?? name}`;
    for (let row = 0; row < rows; row++) {
      const position = printed.length;
      const names = hasTbname ? ['tbname', ...tagNames] : [];
      const values = hasTbname ? [quoteEscaped(name), ...literals] : [];
      for (const [i, column] of columns.entries()) {
        if (omitted[i]?.[position] === 1) continue;
        names.push(column.name);
        values.push(literalOf(vectorValue(batch.columns[i]!, position), column.type));
      }
      printed.push({
        clause: ` ${target} (${names.join()}) values `,
        values: `(${values.join()})`,
      });
    }
  }
  return printed;
}

/** Joins rows into one statement. */
export function printInsert(rows: readonly PrintedRow[], rule: ImportedRows['rule']): string {
  const head = rule === undefined ? 'insert into' : HEADS[rule];
  const texts = rows.map(({ clause, values }, i) =>
    clause === rows[i - 1]?.clause ? values : clause + values,
  );
  return head + texts.join('');
}
