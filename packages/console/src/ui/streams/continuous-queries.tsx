import { durationText } from '../../model/format.ts';
import { continuousQueriesOf } from '../../model/streams.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { LongList, Statement, timeColumn } from '../long-list.tsx';
import { useListing, type ListColumn } from '../list.tsx';

const EVERY_MS = 3000;

/** Lists the continuous queries with their lag and last error. For superusers only. */
export function ContinuousQueries({ session }: { readonly session: Session }) {
  const { streams } = useWords();
  const listing = useListing(
    async (signal) =>
      continuousQueriesOf(
        await queryRows(session, 'show cluster streams', { signal }),
        await queryRows(session, 'show streams', { signal }),
      ),
    [session],
    EVERY_MS,
  );
  const statuses: Readonly<Record<string, string>> = streams.statuses;
  const end = (row: Row): Action => ({
    title: streams.endTitle(String(row['table_name'])),
    help: streams.endHelp,
    sql: () => [`kill stream ${row['stream_id']}`],
    isDangerous: true,
    onDone: listing.reload,
  });
  const columns: ListColumn<Row>[] = [
    { header: streams.table, cell: (row) => row['table_name'] },
    {
      header: streams.status,
      cell: ({ status }) => (
        <span class="alert-status" data-status={status}>
          {statuses[String(status)] ?? status}
        </span>
      ),
    },
    {
      header: 'SQL',
      cell: (row) => (
        <>
          <Statement sql={row['sql']} facts={[row['stream_name'], row['user'], row['end_point']]} />
          {Boolean(row['last_error']) && (
            <p class={row['status'] === 'failing' ? 'trouble' : 'hint'}>
              {streams.lastError(
                timeCell(row['last_error_time'], session.zone),
                String(row['last_error']),
              )}
            </p>
          )}
        </>
      ),
    },
    {
      header: streams.lag,
      cell: (row) => (row['lag_ms'] === 0 ? '0' : durationText(Number(row['lag_ms']))),
      isNumber: true,
    },
    timeColumn(streams.lastRun, 'exec time', session),
    { header: '', cell: (row) => <ActionButton action={end(row)} label={streams.end} /> },
  ];
  return (
    <LongList
      title={streams.queries}
      listing={listing}
      columns={columns}
      empty={streams.noQueries}
    />
  );
}
