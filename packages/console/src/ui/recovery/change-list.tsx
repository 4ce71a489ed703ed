/** Deletes, updates and dropped columns, with Undo and Purge for users who may write to them. */
import { changesOf, type ListedChange } from '../../model/dropped.ts';
import { countText } from '../../model/format.ts';
import { fullName, undoSql } from '../../model/removal.ts';
import { mayWrite } from '../../model/rights.ts';
import { timeText } from '../../model/time-text.ts';
import { newestSql } from '../../net/dropped.ts';
import type { Session } from '../../net/session.ts';
import { runSql } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';
import { useDrops } from './drop-notice.tsx';

const EVERY_MS = 15_000;
const MAX_ROWS = 500;

/** Lists the newest changes first. */
export function ChangeList({ session }: { readonly session: Session }) {
  const { recovery, changes: words } = useWords();
  const listing = useRows(
    session,
    newestSql('changes', MAX_ROWS + 1),
    EVERY_MS,
    useDrops().changes,
  );
  const { rows: privileges = [] } = useRows(session, 'show user privileges', EVERY_MS);
  const all = changesOf(listing.rows ?? []);
  const countOf = ({ rows, tables = 0 }: ListedChange): string =>
    rows === undefined ? words.tables(countText(tables)) : words.rows(countText(rows));
  const columns: ListColumn<ListedChange>[] = [
    { header: words.id, cell: ({ id }) => String(id), isNumber: true },
    { header: words.table, cell: ({ table }) => fullName(table) },
    { header: words.statement, cell: ({ kind, sql }) => <code>{sql || kind}</code> },
    { header: words.count, cell: countOf, isNumber: true },
    { header: words.user, cell: ({ user }) => user },
    { header: words.madeAt, cell: ({ madeAt }) => timeText(madeAt, session.zone) },
    { header: recovery.purgeAt, cell: ({ purgeAt }) => timeText(purgeAt, session.zone) },
    {
      header: '',
      cell: (change) =>
        mayWrite(privileges, session.user, change.table.db) ? (
          <Tools change={change} session={session} />
        ) : undefined,
    },
  ];
  return (
    <List
      title={words.title}
      listing={mapRows(listing, () => all.slice(0, MAX_ROWS))}
      columns={columns}
      empty={words.none}
    >
      {all.length > MAX_ROWS && <p class="hint">{recovery.newestOnly(MAX_ROWS)}</p>}
    </List>
  );
}

function Tools({ change, session }: { readonly change: ListedChange; readonly session: Session }) {
  const { id, kind, rows } = change;
  const { recovery, changes: words } = useWords();
  const act = useOpenAction();
  const { report } = useDrops();
  const isColumn = kind === 'column' || kind === 'tag';
  const target = {
    name: 'target',
    label: isColumn ? words.newName : words.newTable,
    isOptional: true,
  };
  const sqlOf = (values: Readonly<Record<string, string>>): string =>
    undoSql(id, isColumn ? 'as' : 'into', values['target']);
  const undo = (): void =>
    act({
      title: words.undo(id),
      help: isColumn ? words.columnHelp : words.rowsHelp,
      // An update of tags can be undone only in place, so it has no field for a target.
      fields: isColumn || rows !== undefined ? [target] : [],
      sql: (values) => [sqlOf(values)],
      async run(values) {
        const { warning = '' } = await runSql(session, sqlOf(values), { dialect: 2 });
        report();
        // Throwing keeps the dialog open, so that the user can restore the rest into another table.
        if (warning !== '') throw new Error(words.undoWarning(warning));
      },
    });
  const purge = (): void =>
    act({
      title: words.purge(id),
      help: words.purgeHelp,
      sql: () => [`purge change ${id}`],
      isDangerous: true,
      onDone: report,
    });
  return (
    <div class="buttons">
      <button type="button" aria-label={words.undo(id)} onClick={undo}>
        {recovery.undo}
      </button>
      <button type="button" aria-label={words.purge(id)} onClick={purge}>
        {recovery.purge}
      </button>
    </div>
  );
}
