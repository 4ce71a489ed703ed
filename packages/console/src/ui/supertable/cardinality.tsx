import { countText } from '../../model/format.ts';
import { quoteText } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import { useWords } from '../../words/choose.ts';
import { List, useRows, type ListColumn } from '../list.tsx';
import { supertableLink } from '../../model/supertable-link.ts';
import type { Supertable } from './supertable.ts';

const LARGEST_SUPERTABLES = 5;

/**
 * Shows where the number of series comes from: the distinct values of each of this supertable's
 * tags, and the database's supertables with the most tables.
 */
export function Cardinality({ table }: { readonly table: Supertable }) {
  const { supertable: words } = useWords();
  const { db, name, session, version } = table;
  const inDatabase = `where db_name = ${quoteText(db)}`;
  const tags = useRows(
    session,
    `select tag_name, distinct_values from information_schema.ins_tag_cardinality ${inDatabase} and stable_name = ${quoteText(name)} order by distinct_values desc, tag_name`,
    undefined,
    version,
  );
  const largest = useRows(
    session,
    `select stable_name, ntables from information_schema.ins_stable_cardinality ${inDatabase} order by ntables desc, stable_name limit ${LARGEST_SUPERTABLES}`,
    undefined,
    version,
  );
  const tagColumns: ListColumn<Row>[] = [
    { header: words.tag, cell: (row) => row['tag_name'] },
    countColumn(words.distinctValues, 'distinct_values'),
  ];
  const linkTo = (other: string) => <a href={supertableLink({ db, name: other })}>{other}</a>;
  const supertableColumns: ListColumn<Row>[] = [
    { header: words.name, cell: (row) => linkTo(String(row['stable_name'])) },
    countColumn(words.tables, 'ntables'),
  ];
  return (
    <div class="definition">
      <List title={words.tagValues} listing={tags} columns={tagColumns} empty="" />
      <List title={words.largest(db)} listing={largest} columns={supertableColumns} empty="" />
    </div>
  );
}

function countColumn(header: string, column: string): ListColumn<Row> {
  const cell = (row: Row): string => (row[column] === null ? '?' : countText(Number(row[column])));
  return { header, cell, isNumber: true };
}
