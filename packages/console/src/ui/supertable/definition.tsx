import { quoteName } from '../../model/quote.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { List, Loaded, useRows, type ListColumn } from '../list.tsx';
import type { ColumnInfo } from '../query/schema.ts';
import { useDrops } from '../recovery/drop-notice.tsx';
import type { Supertable } from './supertable.ts';

function addColumn(words: Words['supertable'], { sql, session }: Supertable): Action {
  return {
    title: words.addColumn,
    help: words.addColumnHelp,
    fields: [
      { name: 'name', label: words.name },
      { name: 'type', label: words.type, placeholder: 'double, int, bool, varchar(64), …' },
      {
        name: 'role',
        label: words.role,
        choices: ['column', 'tag'],
        labels: words.roles,
        value: 'column',
      },
    ],
    sql: ({ name = '', type, role }) => [
      `alter stable ${sql} add ${role} ${quoteName(name.trim())} ${type}`,
    ],
    // As in TDengine 2.1, the response looks like a row of the new column.
    hidesResult: true,
    // Dialect 2 refuses a TIMESTAMP tag and a wide row.
    editor: { session, dialect: 3 },
  };
}

/** The columns and tags of a supertable, and the statement that creates it. */
export function Definition({
  table,
  mayWrite,
}: {
  readonly table: Supertable;
  readonly mayWrite: boolean;
}) {
  const { supertable: words } = useWords();
  const { countChange } = useDrops();
  const { session, sql, columns, version } = table;
  const statement = useRows(session, `show create table ${sql}`, undefined, version);
  const listColumns: ListColumn<ColumnInfo>[] = [
    { header: words.name, cell: ({ name }) => name },
    { header: words.type, cell: ({ type }) => <code>{type}</code> },
    { header: words.role, cell: ({ isTag }) => words.roles[isTag ? 'tag' : 'column'] },
  ];
  return (
    <div class="definition">
      <List
        title={words.columns}
        listing={{ rows: columns, errorMessage: '' }}
        columns={listColumns}
        empty=""
      >
        {mayWrite && <ActionButton action={{ ...addColumn(words, table), onDone: countChange }} />}
      </List>
      <section class="list">
        <header>
          <h2>{words.definition}</h2>
        </header>
        <Loaded listing={statement} empty="">
          {([row]) => <pre class="scroll">{row!['Create Table']}</pre>}
        </Loaded>
      </section>
    </div>
  );
}
