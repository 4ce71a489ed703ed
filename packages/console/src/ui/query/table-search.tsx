import { useState } from 'preact/hooks';
import { quoteName } from '../../model/quote.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { findTables, type FoundTable } from './schema.ts';
import { Filter, Leaf, Paged } from './tree-parts.tsx';

interface Props {
  readonly session: Session;
  readonly onRun: (sql: string) => void;
}

/** A view need not have a time column, and so a newest row. */
function previewSql({ db, name, isView }: FoundTable): string {
  const from = `${quoteName(db)}.${quoteName(name)}`;
  return isView ? `select * from ${from} limit 100` : `select last_row(*) from ${from}`;
}

/** Searches all databases for supertables, tables and views by substring. Clicking a match queries it. */
export function TableSearch({ session, onRun }: Props) {
  const { query } = useWords();
  const [text, setText] = useState('');
  return (
    <div role="search">
      <ul>
        <Filter label={query.findTable} onText={setText} />
        {text !== '' && (
          <Paged
            key={text}
            load={(limit, signal) => findTables({ session, limit, signal }, text)}
            empty={query.noTable}
          >
            {(found) => (
              <Leaf
                key={`${found.db}.${found.name}`}
                name={found.name}
                note={found.isView ? `${query.view} · ${found.db}` : found.db}
                onClick={() => onRun(previewSql(found))}
              />
            )}
          </Paged>
        )}
      </ul>
    </div>
  );
}
