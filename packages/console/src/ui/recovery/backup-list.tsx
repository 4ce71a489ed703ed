/** The backups in the backup target. Listing them is expensive, so it is repeated only on request. */
import { useEffect, useState } from 'preact/hooks';
import { ErrorCode } from '@tdnode/common';
import { bytesText, countText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import { ServerError, errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { List, type ListColumn } from '../list.tsx';

type Listing = { readonly rows?: readonly Row[]; readonly error?: unknown };

/** For superusers only. */
export function BackupList({ session }: { readonly session: Session }) {
  const { backups, cluster, people, query } = useWords();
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
  const empty = hasNoTarget ? backups.noTarget : backups.noBackups;
  const columns: ListColumn<Row>[] = [
    { header: 'ID', cell: (row) => <code>{row['id']}</code> },
    { header: people.database, cell: (row) => row['db_name'] },
    { header: backups.takenAt, cell: (row) => timeCell(row['taken_time'], session.zone) },
    {
      header: backups.restorableUntil,
      cell: (row) => timeCell(row['restorable_until'], session.zone),
    },
    { header: cluster.tables, cell: (row) => countText(Number(row['tables'])), isNumber: true },
    { header: cluster.bytes, cell: (row) => bytesText(Number(row['bytes'])), isNumber: true },
    {
      header: backups.status,
      cell: ({ status }) =>
        status === 'complete' ? backups.complete : <span class="trouble">{status}</span>,
    },
  ];
  return (
    <List
      title={backups.title}
      listing={{
        rows: listing && rows,
        errorMessage: error === undefined || hasNoTarget ? '' : errorMessageOf(error),
      }}
      columns={columns}
      empty={empty}
    >
      <button type="button" onClick={load}>
        {query.refresh}
      </button>
    </List>
  );
}
