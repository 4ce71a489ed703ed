import { useState } from 'preact/hooks';
import { quoteName, quoteText } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import { timeCell, timeText } from '../../model/time-text.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { List, mapRows, useListing, type ListColumn } from '../list.tsx';
import { searchClause, type ColumnInfo } from '../query/schema.ts';
import { useDrops } from '../recovery/drop-notice.tsx';
import { SearchField } from '../search-field.tsx';
import type { Supertable } from './supertable.ts';

const MAX_SHOWN = 100;

interface Child {
  readonly name: string;
  readonly tags: Row;
  /** The time of its newest row, if it has one. */
  readonly newest: Row[string] | undefined;
}

interface Props {
  readonly table: Supertable;
  readonly mayWrite: boolean;
  readonly onOpen: (name: string) => void;
}

/**
 * Loads one table more than is shown, to learn whether there are more. The newest times are queried
 * only for the loaded tables.
 */
async function loadChildren(
  { session, sql, columns, time }: Supertable,
  search: string,
  signal: AbortSignal,
): Promise<Child[]> {
  const tagNames = columns.filter(({ isTag }) => isTag).map(({ name }) => quoteName(name));
  const items = ['tbname', ...tagNames].join(', ');
  const found = await queryRows(
    session,
    `select tags ${items} from ${sql}${searchClause(columns, search)} order by tbname limit ${MAX_SHOWN + 1}`,
    { signal },
  );
  if (found.length === 0) return [];
  const names = found.map((row) => String(row['tbname']));
  const times = await queryRows(
    session,
    `select last_row(${time}) as newest from ${sql} where tbname in (${names.map(quoteText).join(', ')}) group by tbname`,
    { signal },
  );
  const newest = new Map(times.map((row) => [row['tbname'], row['newest']]));
  return names.map((name, at) => ({ name, tags: found[at]!, newest: newest.get(name) }));
}

function tagCell(tags: Row, { name, type }: ColumnInfo, { session }: Supertable) {
  const value = tags[name] ?? null;
  if (value === null) return <span class="hint">NULL</span>;
  if (type === 'bool') return String(value === 1);
  return type === 'timestamp' ? timeText(Number(value), session.zone) : value;
}

function addTable(words: Words['supertable'], { db, sql, columns }: Supertable): Action {
  const tags = columns.filter(({ isTag }) => isTag);
  const fields = tags.map(({ name, type }, at) => ({
    name: `tag${at}`,
    label: `${name} · ${type}`,
    placeholder: 'NULL',
    isOptional: true,
  }));
  return {
    title: words.addTable,
    fields: [{ name: 'table', label: words.name }, ...fields],
    sql({ table = '', ...values }) {
      const names = tags.map(({ name }) => quoteName(name));
      // The server converts a string to the type of its tag.
      const literals = fields.map(({ name }) => (values[name] ? quoteText(values[name]) : 'null'));
      return [
        `create table ${quoteName(db)}.${quoteName(table.trim())} using ${sql} (${names.join(', ')}) tags (${literals.join(', ')})`,
      ];
    },
  };
}

/** The child tables that match a search, with their tags and the times of their newest rows. */
export function ChildTables({ table, mayWrite, onOpen }: Props) {
  const { supertable: words, query } = useWords();
  const { countChange } = useDrops();
  const { session, columns } = table;
  const [search, setSearch] = useState('');
  // Depending on `columns` reloads the list after each refresh, and only once the current tags are
  // known.
  const listing = useListing((signal) => loadChildren(table, search, signal), [columns, search]);
  const listColumns: ListColumn<Child>[] = [
    {
      header: words.table,
      cell: ({ name }) => (
        <button type="button" class="name" title={query.newest} onClick={() => onOpen(name)}>
          {name}
        </button>
      ),
    },
    ...columns
      .filter(({ isTag }) => isTag)
      .map((tag) => ({
        header: tag.name,
        cell: ({ tags }: Child) => tagCell(tags, tag, table),
      })),
    { header: words.newest, cell: ({ newest }) => timeCell(newest, session.zone) },
  ];
  return (
    <List
      title={words.tables}
      listing={mapRows(listing, (rows) => rows.slice(0, MAX_SHOWN))}
      columns={listColumns}
      empty={search === '' ? words.noTables : query.noTable}
    >
      {(listing.rows?.length ?? 0) > MAX_SHOWN && <p class="hint">{words.firstOnly(MAX_SHOWN)}</p>}
      <SearchField label={query.filter} onText={setSearch} />
      {mayWrite && <ActionButton action={{ ...addTable(words, table), onDone: countChange }} />}
    </List>
  );
}
