/** Dropped databases and tables, with Undrop and Purge for users who may write to them. */
import { droppedOf, latestDrop, type Dropped } from '../../model/dropped.ts';
import { countText } from '../../model/format.ts';
import { fullName, purgeSql, undropSql } from '../../model/removal.ts';
import { mayWrite } from '../../model/rights.ts';
import { timeText } from '../../model/time-text.ts';
import { newestSql } from '../../net/dropped.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';
import { useDrops } from './drop-notice.tsx';

const EVERY_MS = 15_000;
const MAX_ROWS = 200;

/** Lists the newest drops first. */
export function DroppedList({ session }: { readonly session: Session }) {
  const { recovery, cluster } = useWords();
  const act = useOpenAction();
  const { changes, report } = useDrops();
  const listing = useRows(session, newestSql('drops', MAX_ROWS + 1), EVERY_MS, changes);
  const { rows: privileges = [], errorMessage } = useRows(
    session,
    'show user privileges',
    EVERY_MS,
  );
  const listed = droppedOf(listing.rows ?? []);
  const all = listed.slice(0, MAX_ROWS);
  const purgeAll = (): void =>
    act({
      title: recovery.purgeAll,
      help: recovery.purgeAllHelp,
      sql: () => ['purge dropped'],
      isDangerous: true,
      onDone: report,
    });
  const columns: ListColumn<Dropped>[] = [
    { header: recovery.name, cell: fullName },
    { header: recovery.kind, cell: ({ kind }) => recovery.kinds[kind] },
    { header: cluster.tables, cell: ({ tables }) => countText(tables), isNumber: true },
    { header: recovery.droppedAt, cell: ({ droppedAt }) => timeText(droppedAt, session.zone) },
    { header: recovery.purgeAt, cell: ({ purgeAt }) => timeText(purgeAt, session.zone) },
    {
      header: '',
      cell: (dropped) => {
        if (!mayWrite(privileges, session.user, dropped.db)) return undefined;
        if (latestDrop(all, dropped) === dropped) return <Tools dropped={dropped} />;
        return <p class="hint">{recovery.older}</p>;
      },
    },
  ];
  return (
    <List
      title={recovery.dropped}
      listing={mapRows(listing, () => all)}
      columns={columns}
      empty={recovery.nothingDropped}
    >
      {listed.length > MAX_ROWS && <p class="hint">{recovery.newestOnly(MAX_ROWS)}</p>}
      {all.length > 0 && <p class="trouble">{errorMessage}</p>}
      {all.length > 0 && mayWrite(privileges, session.user, undefined) && (
        <button type="button" onClick={purgeAll}>
          {recovery.purgeAll}
        </button>
      )}
    </List>
  );
}

function Tools({ dropped }: { readonly dropped: Dropped }) {
  const { recovery } = useWords();
  const act = useOpenAction();
  const { report } = useDrops();
  const name = `${recovery.kinds[dropped.kind]} ${fullName(dropped)}`;
  const undrop = (): void =>
    act({
      title: recovery.titles.undrop(name),
      help: recovery.undropHelp,
      fields: [{ name: 'name', label: recovery.name, value: dropped.name }],
      sql: (values) => [undropSql(dropped, values['name'])],
      onDone: report,
    });
  const purge = (): void =>
    act({
      title: recovery.titles.purge(name),
      help: recovery.purgeHelp,
      sql: () => [purgeSql(dropped)],
      isDangerous: true,
      onDone: report,
    });
  return (
    <div class="buttons">
      <button type="button" aria-label={recovery.titles.undrop(name)} onClick={undrop}>
        {recovery.undrop}
      </button>
      <button type="button" aria-label={recovery.titles.purge(name)} onClick={purge}>
        {recovery.purge}
      </button>
    </div>
  );
}
