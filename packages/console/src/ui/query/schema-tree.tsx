import { useState } from 'preact/hooks';
import { isUserDatabase } from '../../model/cluster-state.ts';
import { shortCount } from '../../model/format.ts';
import { quoteName } from '../../model/quote.ts';
import { supertableLink } from '../../model/supertable-link.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Live } from '../use-cluster.ts';
import { DatabaseSummary } from './database-summary.tsx';
import { timeColumnOf } from './over-time.ts';
import {
  TABLE_KINDS,
  childrenOf,
  columnsOf,
  tablesOf,
  type ColumnInfo,
  type TableInfo,
} from './schema.ts';
import { TableSearch } from './table-search.tsx';
import { Branch, Filter, Leaf, ListingStatus, Paged } from './tree-parts.tsx';
import { useCatalog } from './use-catalog.ts';

interface TreeActions {
  readonly session: Session;
  /** Inserts a name at the cursor. */
  readonly onInsert: (text: string) => void;
  /** Opens a statement in the editor and runs it. */
  readonly onRun: (sql: string) => void;
  /** Charts a table's columns over the shared time range. */
  readonly onDraw: (table: string, columns: readonly ColumnInfo[]) => void;
}

interface Props extends TreeActions {
  readonly dbs: readonly string[];
  /** The database that is open without a click. */
  readonly openDb: string | undefined;
  readonly live: Live;
}

interface TableProps extends TreeActions {
  readonly db: string;
  readonly table: TableInfo;
}

interface DescribedProps extends TableProps {
  readonly columns: readonly ColumnInfo[];
}

/** A tree of databases, tables, views and columns. Clicking a name inserts it into the editor. */
export function SchemaTree({ dbs, openDb, live, ...actions }: Props) {
  const { query } = useWords();
  const { session, onInsert, onRun } = actions;
  return (
    <nav class="tree" aria-label={query.databases}>
      <TableSearch session={session} onRun={onRun} />
      <h2>{query.databases}</h2>
      <ul>
        {dbs.map((db) => (
          <Branch
            key={db}
            name={db}
            startsOpen={db === openDb}
            onClick={() => onInsert(quoteName(db))}
          >
            <DatabaseSummary live={live} session={session} db={db} onRun={onRun} />
            {TABLE_KINDS.map((kind) => (
              <Paged
                key={kind}
                load={(limit, signal) => tablesOf({ session, limit, signal }, db, kind)}
              >
                {(table) => <TableBranch key={table.name} db={db} table={table} {...actions} />}
              </Paged>
            ))}
          </Branch>
        ))}
      </ul>
      {live.state !== undefined && !dbs.some(isUserDatabase) && (
        <p class="remark hint">
          {query.noData} <a href="#cluster">{query.firstSteps}</a>
        </p>
      )}
    </nav>
  );
}

function TableBranch(props: TableProps) {
  const { query } = useWords();
  const { kind, name, sql, children } = props.table;
  const notes = { supertable: query.tableCount(shortCount(children)), view: query.view, table: '' };
  return (
    <Branch name={name} note={notes[kind]} onClick={() => props.onInsert(sql)}>
      <Columns {...props} />
    </Branch>
  );
}

function Columns(props: TableProps) {
  const { query } = useWords();
  const { session, table, onInsert } = props;
  const listing = useCatalog((signal) => columnsOf(session, table.sql, signal), []);
  const columns = listing.rows;
  if (columns === undefined) return <ListingStatus listing={listing} empty="" />;
  return (
    <>
      <ListingStatus listing={listing} />
      <TableTools {...props} columns={columns} />
      {columns.map(({ name, type, isTag }) => (
        <Leaf
          key={name}
          name={name}
          note={isTag ? `${query.tag} ${type}` : type}
          onClick={() => onInsert(quoteName(name))}
        />
      ))}
      {table.kind === 'supertable' && (
        <Branch name={query.children} note={shortCount(table.children)}>
          <Children {...props} columns={columns} />
        </Branch>
      )}
    </>
  );
}

/** Buttons for the most common queries. A view may have no time column. */
function TableTools({ db, table, columns, onRun, onDraw }: DescribedProps) {
  const { query, supertable } = useWords();
  const time = timeColumnOf(columns);
  const order = time === undefined ? '' : ` order by ${time} desc`;
  const ends = time === undefined ? '' : `, first(${time}), last(${time})`;
  return (
    <li class="tree-tools">
      <button type="button" onClick={() => onRun(`select * from ${table.sql}${order} limit 100`)}>
        {time === undefined ? query.firstRows : query.newest}
      </button>
      {time !== undefined && (
        <button type="button" onClick={() => onDraw(table.sql, columns)}>
          {query.overTime}
        </button>
      )}
      <button type="button" onClick={() => onRun(`select count(*)${ends} from ${table.sql}`)}>
        {query.howMuch}
      </button>
      {table.kind === 'supertable' && (
        <a href={supertableLink({ db, name: table.name })}>{supertable.link}</a>
      )}
    </li>
  );
}

function Children({ db, table, columns, session, onRun }: DescribedProps) {
  const { query } = useWords();
  const [text, setText] = useState('');
  return (
    <>
      <Filter label={query.filter} onText={setText} />
      <Paged
        key={text}
        load={(limit, signal) => childrenOf({ session, limit, signal }, table, columns, text)}
        empty={query.noTable}
      >
        {(name) => (
          <Leaf
            key={name}
            name={name}
            onClick={() => onRun(`select last_row(*) from ${quoteName(db)}.${quoteName(name)}`)}
          />
        )}
      </Paged>
    </>
  );
}
