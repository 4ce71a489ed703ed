/** The backups in the backup target. Listing them is expensive, so it is repeated only on request. */
import { useEffect, useState } from 'preact/hooks';
import { ErrorCode } from '@tdnode/common';
import { bytesText, countText } from '../../model/format.ts';
import { minuteText, type Row } from '../../model/table.ts';
import { ServerError, errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { List, type ListColumn } from '../list.tsx';

type Listing = { readonly rows?: readonly Row[]; readonly error?: unknown };

/** A backup whose manifest cannot be read has no times. */
function timeOf(value: Row[string] | undefined): string {
  return Number(value) > 0 ? minuteText(Number(value)) : '–';
}

/** For superusers only. */
export function BackupList({ session }: { readonly session: Session }) {
  const { recovery, cluster, people, query } = useWords();
  const [listing, setListing] = useState<Listing | undefined>();
  const load = (): void => {
    setListing(undefined);
    queryRows(session, 'show backups').then(
      (rows) => setListing({ rows: rows.toReversed() }),
      (error: unknown) => setListing({ error }),
    );
  };
  useEffect(load, [session]);
  const { rows = [], error } = listing ?? {};
  const hasNoTarget = error instanceof ServerError && error.code === ErrorCode.COM_OPS_NOT_SUPPORT;
  const empty = hasNoTarget ? recovery.noTarget : recovery.noBackups;
  const columns: ListColumn<Row>[] = [
    { header: 'ID', cell: (row) => <code>{row['id']}</code> },
    { header: people.database, cell: (row) => row['db_name'] },
    { header: recovery.takenAt, cell: (row) => timeOf(row['taken_time']) },
    { header: recovery.restorableUntil, cell: (row) => timeOf(row['restorable_until']) },
    { header: cluster.tables, cell: (row) => countText(Number(row['tables'])), isNumber: true },
    { header: cluster.bytes, cell: (row) => bytesText(Number(row['bytes'])), isNumber: true },
    {
      header: recovery.status,
      cell: ({ status }) =>
        status === 'complete' ? recovery.complete : <span class="trouble">{status}</span>,
    },
  ];
  return (
    <List
      title={recovery.backups}
      rows={rows}
      columns={columns}
      empty={listing === undefined ? '…' : empty}
      errorMessage={error === undefined || hasNoTarget ? '' : errorMessageOf(error)}
    >
      <button type="button" onClick={load}>
        {query.refresh}
      </button>
    </List>
  );
}
