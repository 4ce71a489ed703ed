import { continuousQueriesOf, rollupOf } from '../../model/streams.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { LongList, Statement, timeColumn } from '../long-list.tsx';
import { useListing, type ListColumn } from '../list.tsx';
import { LastError, Status, lagText } from './status.tsx';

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
  const end = (row: Row): Action => ({
    title: streams.endTitle(String(row['table_name'])),
    help: streams.endHelp,
    sql: () => [`kill stream ${row['stream_id']}`],
    isDangerous: true,
    onDone: listing.reload,
  });
  const nameOf = (row: Row): string => {
    const rollup = rollupOf(row);
    return rollup === undefined ? String(row['table_name']) : streams.rollup(rollup);
  };
  const columns: ListColumn<Row>[] = [
    { header: streams.table, cell: (row) => nameOf(row) },
    { header: streams.status, cell: (row) => <Status row={row} /> },
    {
      header: 'SQL',
      cell: (row) => (
        <>
          {rollupOf(row) === undefined && (
            <Statement
              sql={row['sql']}
              facts={[row['stream_name'], row['user'], row['end_point']]}
            />
          )}
          <LastError row={row} session={session} />
        </>
      ),
    },
    { header: streams.lag, cell: lagText, isNumber: true },
    timeColumn(streams.lastRun, 'exec time', session),
    // Only `drop tsma` ends the query of a rollup.
    {
      header: '',
      cell: (row) =>
        rollupOf(row) === undefined && <ActionButton action={end(row)} label={streams.end} />,
    },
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
