import { bytesText, countText } from '../../model/format.ts';
import { quoteText } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import { useWords } from '../../words/choose.ts';
import { amountText } from '../balance/disk-usage.tsx';
import { useRows, type Listing } from '../list.tsx';
import type { Supertable } from './supertable.ts';

/** The totals of a supertable. Each has its own query, so that a slow one delays no other. */
export function Figures({ table }: { readonly table: Supertable }) {
  const { supertable: words } = useWords();
  const { db, name, session, sql, time, version } = table;
  const useQuery = (text: string): Listing<Row> => useRows(session, text, undefined, version);
  const tables = useQuery(`select count(tbname) as total from ${sql}`);
  const rows = useQuery(`select count(*) as total from ${sql}`);
  const newest = useQuery(`select last_row(${time}) as newest from ${sql}`);
  const usage = useQuery(
    `select * from information_schema.ins_stable_disk_usage where db_name = ${quoteText(db)} and stable_name = ${quoteText(name)} and type <> 'TSMA'`,
  );
  // Usage is not known per table, so a user with grants on only some tables gets no row.
  const size = usage.rows?.[0];
  const unflushed = Number(size?.['unflushed_rows'] ?? 0);
  const failed = [tables, rows, newest, usage].find(({ errorMessage }) => errorMessage !== '');
  const totalOf = ({ total }: Row): string => countText(Number(total ?? 0));
  return (
    <section>
      <dl class="figures">
        <Figure label={words.tables} listing={tables} textOf={totalOf} />
        <Figure label={words.rows} listing={rows} textOf={totalOf} />
        <Figure
          label={words.newest}
          listing={newest}
          textOf={(row) => timeCell(row['newest'], session.zone)}
        />
        {size !== undefined && (
          <div>
            <dt>{words.size}</dt>
            <dd>{amountText(size, 'disk_bytes', bytesText)}</dd>
            {unflushed > 0 && <dd class="hint">{words.unflushed(countText(unflushed))}</dd>}
          </div>
        )}
      </dl>
      {failed !== undefined && <p class="trouble">{failed.errorMessage}</p>}
    </section>
  );
}

interface FigureProps {
  readonly label: string;
  readonly listing: Listing<Row>;
  /** Gets an empty row if the query has none. */
  readonly textOf: (row: Row) => string;
}

function Figure({ label, listing: { rows, errorMessage }, textOf }: FigureProps) {
  const missing = errorMessage === '' ? '…' : '?';
  return (
    <div>
      <dt>{label}</dt>
      <dd>{rows === undefined ? missing : textOf(rows[0] ?? {})}</dd>
    </div>
  );
}
