import { useState } from 'preact/hooks';
import { ErrorCode } from '@tdnode/common';
import { verbOf } from '../../model/first-tokens.ts';
import { bytesText, countText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import { ServerError } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { JobList } from '../balance/job-list.tsx';
import { LongList, timeColumn } from '../long-list.tsx';
import { mapRows, useListing, useRows, type ListColumn, type LoadedListing } from '../list.tsx';
import {
  backUp,
  restoreCluster,
  restoreDatabase,
  restoreTable,
  verify,
  type BackupContext,
} from './backup-actions.ts';

interface Props {
  readonly session: Session;
  readonly databases: readonly string[];
}

const JOBS_EVERY_MS = 2000;

/** The backups in the target, the buttons that take and restore them, and the jobs' progress. For superusers only. */
export function BackupList(props: Props) {
  const { rows, errorMessage } = useRows(props.session, 'show jobs', JOBS_EVERY_MS);
  if (rows === undefined && errorMessage === '') return <p class="hint">…</p>;
  const ended = (rows ?? [])
    .filter(({ state }) => state === 'done' || state === 'failed')
    .filter(({ statement }) => ['backup', 'verify'].includes(verbOf(String(statement))));
  return <Backups {...props} endedJobs={ended.map((job) => job['job_id']).join()} />;
}

/** Newest first. Reading the target is expensive, so it is repeated only on request or when `endedJobs` changes. */
function useBackups(
  session: Session,
  endedJobs: string,
): LoadedListing<Row> & { readonly hasTarget: boolean } {
  const [hasTarget, setHasTarget] = useState(true);
  const load = async (signal: AbortSignal): Promise<readonly Row[]> => {
    try {
      const rows = await queryRows(session, 'show backups', { signal });
      setHasTarget(true);
      return rows.toReversed();
    } catch (error) {
      if (!(error instanceof ServerError) || error.code !== ErrorCode.COM_OPS_NOT_SUPPORT)
        throw error;
      setHasTarget(false);
      return [];
    }
  };
  return { ...useListing(load, [session, endedJobs]), hasTarget };
}

function backupColumns(
  { words: { backups, cluster, people } }: BackupContext,
  session: Session,
): ListColumn<Row>[] {
  return [
    {
      header: people.database,
      cell: (row) => (
        <>
          {row['db_name']}
          <small class="hint backup-id">{row['id']}</small>
        </>
      ),
    },
    // Cut to seconds, these times could lie before the backup, and `until` would refuse them.
    timeColumn(backups.takenAt, 'taken_time', session, { digits: 3 }),
    timeColumn(backups.restorableUntil, 'restorable_until', session, { digits: 3 }),
    { header: cluster.tables, cell: (row) => countText(Number(row['tables'])), isNumber: true },
    { header: cluster.bytes, cell: (row) => bytesText(Number(row['bytes'])), isNumber: true },
    {
      header: backups.status,
      cell: ({ status }) =>
        status === 'complete' ? (
          <span class="unbroken">{backups.complete}</span>
        ) : (
          <p class="trouble">{status}</p>
        ),
    },
  ];
}

function Backups({ session, databases, endedJobs }: Props & { readonly endedJobs: string }) {
  const words = useWords();
  const { backups, query } = words;
  const [started, setStarted] = useState(0);
  const [search, setSearch] = useState('');
  const listing = useBackups(session, endedJobs);
  const { rows = [], hasTarget } = listing;
  const context: BackupContext = { words, zone: session.zone, databases };
  const onDone = (): void => setStarted((before) => before + 1);
  const button = (action: Action, label = action.title) => (
    <ActionButton action={{ ...action, hidesResult: true, onDone }} label={label} />
  );
  // A backup whose manifest cannot be read has no id.
  const tools = (row: Row) =>
    Boolean(row['id']) && (
      <div class="buttons">
        {button(restoreDatabase(context, row), backups.restore)}
        {button(restoreTable(context, row), backups.restoreTable)}
        {button(verify(context, row), backups.verify)}
      </div>
    );
  const matches = (row: Row): boolean =>
    `${row['db_name']} ${timeCell(row['taken_time'], session.zone, { digits: 3 })} ${row['id']}`.includes(
      search.trim(),
    );
  const ofClusters = rows.filter(({ scope }) => scope === 'cluster');
  const empty = rows.length > 0 ? backups.noMatch : backups.noBackups;
  return (
    <>
      {hasTarget && (
        <div class="backup-jobs">
          <JobList session={session} started={started} />
        </div>
      )}
      <LongList
        title={backups.title}
        listing={mapRows(listing, (all) => all.filter(matches))}
        columns={[...backupColumns(context, session), { header: '', cell: tools }]}
        empty={hasTarget ? empty : backups.noTarget}
      >
        <div class="buttons">
          {rows.length > 0 && (
            <input
              type="search"
              aria-label={backups.search}
              placeholder={backups.search}
              value={search}
              onInput={(event) => setSearch(event.currentTarget.value)}
            />
          )}
          {hasTarget && button(backUp(context))}
          {ofClusters.length > 0 && button(restoreCluster(context, ofClusters))}
          <button type="button" onClick={listing.reload}>
            {query.refresh}
          </button>
        </div>
      </LongList>
    </>
  );
}
