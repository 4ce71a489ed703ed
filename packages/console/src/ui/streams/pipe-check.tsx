import { countText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { ListColumn } from '../list.tsx';
import { LongList, timeColumn } from '../long-list.tsx';

/** In the order of the list, which may be cut short. */
const STATUSES: readonly unknown[] = ['differs', 'changing', 'skipped', 'superset', 'equal'];

/** The result of `check pipe`. */
export function PipeCheck({
  rows,
  session,
}: {
  readonly rows: readonly Row[];
  readonly session: Session;
}) {
  const { transfers, streams } = useWords();
  const { check } = transfers;
  const statuses: Readonly<Record<string, string>> = check.statuses;
  const columns: ListColumn<Row>[] = [
    { header: transfers.name, cell: (row) => row['name'] },
    {
      header: streams.status,
      cell: ({ status, detail }) => (
        <>
          <span class="alert-status" data-status={status}>
            {statuses[String(status)] ?? status}
          </span>
          {Boolean(detail) && <p class="hint">{detail}</p>}
        </>
      ),
    },
    ...Object.entries(check.counts).map(([name, header]) => ({
      header,
      cell: (row: Row) => countText(Number(row[name])),
      isNumber: true,
    })),
    timeColumn(check.writtenBefore, 'written_before', session),
  ];
  const sorted = rows.toSorted(
    (a, b) => STATUSES.indexOf(a['status']) - STATUSES.indexOf(b['status']),
  );
  return (
    <LongList
      title={check.title}
      listing={{ rows: sorted, errorMessage: '' }}
      columns={columns}
      empty={check.none}
    />
  );
}
