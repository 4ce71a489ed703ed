import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { shortCount } from '../../model/format.ts';
import { quoteName } from '../../model/quote.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useDrops } from '../recovery/drop-notice.tsx';
import type { Live } from '../use-cluster.ts';
import { DatabaseSummary } from './database-summary.tsx';
import { childrenOf, columnsOf, tablesOf, type ColumnInfo, type TableInfo } from './schema.ts';
import { TableSearch } from './table-search.tsx';

interface TreeActions {
  readonly session: Session;
  /** Inserts a name at the cursor. */
  readonly onInsert: (text: string) => void;
  /** Opens a statement in the editor and runs it. */
  readonly onRun: (sql: string) => void;
  /** Charts a table's columns over the shared time range. */
  readonly onDraw: (table: string, columns: readonly ColumnInfo[]) => void;
}

/** A tree of databases, tables and columns. Clicking a name inserts it into the editor. */
export function SchemaTree({
  dbs,
  live,
  ...actions
}: TreeActions & { readonly dbs: readonly string[]; readonly live: Live }) {
  const words = useWords();
  const { changes } = useDrops();
  return (
    <nav class="tree" aria-label={words.query.databases}>
      <TableSearch session={actions.session} onRun={actions.onRun} />
      <h2>{words.query.databases}</h2>
      <ul>
        {dbs.map((db) => (
          <Branch key={db} name={db} onInsert={actions.onInsert}>
            <DatabaseSummary live={live} db={db} />
            <Loaded key={changes} load={() => tablesOf(actions.session, db)}>
              {(tables) =>
                tables.map((table) => (
                  <TableBranch key={table.name} db={db} table={table} {...actions} />
                ))
              }
            </Loaded>
          </Branch>
        ))}
      </ul>
    </nav>
  );
}

function TableBranch({
  db,
  table,
  ...actions
}: TreeActions & { readonly db: string; readonly table: TableInfo }) {
  const words = useWords().query;
  const { name, isSupertable, children } = table;
  const full = `${quoteName(db)}.${quoteName(name)}`;
  return (
    <Branch
      name={name}
      text={full}
      note={isSupertable ? shortCount(children) : ''}
      onInsert={actions.onInsert}
    >
      <Loaded load={() => columnsOf(actions.session, db, name)}>
        {(columns) => (
          <>
            <TableTools full={full} columns={columns} {...actions} />
            {columns.map((column) => (
              <li key={column.name} class="leaf">
                <button
                  type="button"
                  class="name"
                  onClick={() => actions.onInsert(quoteName(column.name))}
                >
                  {column.name}
                </button>
                <span class="note">
                  {column.isTag ? `${words.tag} ${column.type}` : column.type}
                </span>
              </li>
            ))}
            {isSupertable && (
              <Branch name={words.children} note={shortCount(children)}>
                <Children
                  db={db}
                  supertable={name}
                  tags={columns.filter(({ isTag }) => isTag)}
                  {...actions}
                />
              </Branch>
            )}
          </>
        )}
      </Loaded>
    </Branch>
  );
}

/** Buttons for the most common queries on a table. */
function TableTools({
  full,
  columns,
  onRun,
  onDraw,
}: TreeActions & { readonly full: string; readonly columns: readonly ColumnInfo[] }) {
  const words = useWords().query;
  const time = quoteName(columns[0]!.name);
  return (
    <li class="tree-tools">
      <button
        type="button"
        onClick={() => onRun(`select * from ${full} order by ${time} desc limit 100`)}
      >
        {words.newest}
      </button>
      <button type="button" onClick={() => onDraw(full, columns)}>
        {words.overTime}
      </button>
      <button
        type="button"
        onClick={() => onRun(`select count(*), first(${time}), last(${time}) from ${full}`)}
      >
        {words.howMuch}
      </button>
    </li>
  );
}

function Children({
  db,
  supertable,
  tags,
  session,
  onRun,
}: TreeActions & {
  readonly db: string;
  readonly supertable: string;
  readonly tags: readonly ColumnInfo[];
}) {
  const words = useWords().query;
  const [text, setText] = useState('');
  return (
    <>
      <li>
        <input
          type="search"
          class="filter"
          aria-label={words.filter}
          placeholder={words.filter}
          value={text}
          onChange={(event) => setText(event.currentTarget.value)}
        />
      </li>
      <Loaded key={text} load={() => childrenOf(session, db, supertable, text, tags)}>
        {(names) =>
          names.map((name) => (
            <li key={name} class="leaf">
              <button
                type="button"
                class="name"
                onClick={() => onRun(`select last_row(*) from ${quoteName(db)}.${quoteName(name)}`)}
              >
                {name}
              </button>
            </li>
          ))
        }
      </Loaded>
    </>
  );
}

function Branch({
  name,
  text = quoteName(name),
  note = '',
  onInsert,
  children,
}: {
  readonly name: string;
  /** What a click inserts. */
  readonly text?: string;
  readonly note?: string;
  readonly onInsert?: (text: string) => void;
  readonly children: ComponentChildren;
}) {
  const [isOpen, setIsOpen] = useState(false);
  const toggle = (): void => setIsOpen(!isOpen);
  return (
    <li>
      <div class="branch">
        <button
          type="button"
          class="arrow"
          aria-expanded={isOpen}
          aria-label={name}
          onClick={toggle}
        />
        <button
          type="button"
          class="name"
          onClick={() => (onInsert === undefined ? toggle() : onInsert(text))}
        >
          {name}
        </button>
        <span class="note">{note}</span>
      </div>
      {isOpen && <ul>{children}</ul>}
    </li>
  );
}

/** Renders the result of `load`, or its error. */
function Loaded<T>({
  load,
  children,
}: {
  readonly load: () => Promise<T>;
  readonly children: (value: T) => ComponentChildren;
}) {
  const [state, setState] = useState<{ readonly value?: T; readonly errorMessage?: string }>({});
  useEffect(() => {
    load().then(
      (value) => setState({ value }),
      (error: unknown) => setState({ errorMessage: errorMessageOf(error) }),
    );
  }, []);
  if (state.errorMessage !== undefined) return <li class="trouble">{state.errorMessage}</li>;
  return <>{state.value === undefined ? <li class="note">…</li> : children(state.value)}</>;
}
