import { bytesText, countText } from '../../model/format.ts';
import { quoteText } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';

const EVERY_MS = 30_000;
const MAX_ROWS = 50;

function ownerText({ diskUsage }: Words, row: Row): string {
  const supertable = String(row['stable_name'] ?? '');
  if (row['type'] === 'TSMA') return diskUsage.rollup(String(row['tsma_name']), supertable);
  if (row['type'] === 'NORMAL_TABLES') return diskUsage.normalTables;
  return row['type'] === 'DROPPED_TABLES' ? diskUsage.droppedTables : supertable;
}

/** A number is a lower bound if a vgroup has not answered. */
export function amountText(row: Row, column: string, format: (value: number) => string): string {
  if (row[column] === null) return '?';
  const text = format(Number(row[column]));
  return row['missing_vgroups'] === 0 ? text : `≥ ${text}`;
}

function isEmpty(row: Row): boolean {
  return row['disk_bytes'] === 0 && row['unflushed_rows'] === 0;
}

/** The supertables and rollups of a database that take the most disk space. */
export function DiskUsage({ db, session }: { readonly db: string; readonly session: Session }) {
  const words = useWords();
  const { diskUsage } = words;
  const listing = useRows(
    session,
    `select *, disk_bytes / sum(disk_bytes) over () as share from information_schema.ins_stable_disk_usage where db_name = ${quoteText(db)} order by disk_bytes desc, unflushed_rows desc limit ${MAX_ROWS}`,
    EVERY_MS,
  );
  const amount = (header: string, column: string, format = bytesText): ListColumn<Row> => ({
    header,
    cell: (row) => amountText(row, column, format),
    isNumber: true,
  });
  const columns: ListColumn<Row>[] = [
    { header: diskUsage.owner, cell: (row) => ownerText(words, row) },
    amount(diskUsage.rows, 'disk_rows', countText),
    amount(diskUsage.unflushedRows, 'unflushed_rows', countText),
    amount(diskUsage.bytes, 'disk_bytes'),
    amount(diskUsage.sharedBytes, 'shared_bytes'),
    amount(diskUsage.replicatedBytes, 'replicated_bytes'),
    {
      header: diskUsage.share,
      cell: ({ share, missing_vgroups: missing }) =>
        missing === 0 &&
        typeof share === 'number' && (
          <div class="share">
            <progress value={share} aria-hidden="true" />
            {`${(share * 100).toFixed(1)} %`}
          </div>
        ),
    },
  ];
  const partial = listing.rows?.find((row) => row['missing_vgroups'] !== 0);
  const warning =
    partial && diskUsage.missing(Number(partial['missing_vgroups']), String(partial['note']));
  const { rows, errorMessage } = mapRows(listing, (all) => all.filter((row) => !isEmpty(row)));
  return (
    <List
      title={diskUsage.title}
      listing={{ rows, errorMessage: errorMessage || (warning ?? '') }}
      columns={columns}
      empty={diskUsage.none}
    >
      <p class="hint">{diskUsage.help(MAX_ROWS)}</p>
    </List>
  );
}
