/** The backups in the backup target. Listing them is expensive, so it is repeated only on request. */
import { useEffect, useState } from 'preact/hooks';
import { ErrorCode } from '@tdnode/common';
import { bytesText, countText } from '../../model/format.ts';
import { minuteText, type Row } from '../../model/table.ts';
import { Refusal, sentenceOf } from '../../net/failure.ts';
import type { Session } from '../../net/session.ts';
import { askRows } from '../../net/sql.ts';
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
    askRows(session, 'show backups').then(
      (rows) => setListing({ rows: rows.toReversed() }),
      (error: unknown) => setListing({ error }),
    );
  };
  useEffect(load, [session]);
  const { rows = [], error } = listing ?? {};
  const hasNoTarget = error instanceof Refusal && error.code === ErrorCode.COM_OPS_NOT_SUPPORT;
  const empty = hasNoTarget ? recovery.noTarget : recovery.noBackups;
  const columns: ListColumn<Row>[] = [
    { head: 'ID', cell: (row) => <code>{row['id']}</code> },
    { head: people.database, cell: (row) => row['db_name'] },
    { head: recovery.takenAt, cell: (row) => timeOf(row['taken_time']) },
    { head: recovery.restorableUntil, cell: (row) => timeOf(row['restorable_until']) },
    { head: cluster.tables, cell: (row) => countText(Number(row['tables'])), isNumber: true },
    { head: cluster.bytes, cell: (row) => bytesText(Number(row['bytes'])), isNumber: true },
    {
      head: recovery.status,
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
      trouble={error === undefined || hasNoTarget ? '' : sentenceOf(error)}
    >
      <button type="button" onClick={load}>
        {query.refresh}
      </button>
    </List>
  );
}
