/** The list of streams, alerts or backups, and the cells that they share. */
import { countText } from '../model/format.ts';
import type { Row } from '../model/table.ts';
import { timeCell, type TimeDetail } from '../model/time-text.ts';
import type { Session } from '../net/session.ts';
import { useWords } from '../words/choose.ts';
import { List, mapRows, type ListColumn } from './list.tsx';

/** A listing can have thousands of rows, such as one alert per table. */
const MAX_SHOWN = 200;

/** Shows the first rows, and says so if there are more. */
export function LongList<T>({ listing, children, ...rest }: Parameters<typeof List<T>>[0]) {
  const { longList } = useWords();
  const count = listing.rows?.length ?? 0;
  return (
    <div class="long-list">
      <List {...rest} listing={mapRows(listing, (rows) => rows.slice(0, MAX_SHOWN))}>
        {count > MAX_SHOWN && (
          <p class="hint">{longList.first(countText(MAX_SHOWN), countText(count))}</p>
        )}
        {children}
      </List>
    </div>
  );
}

/** A stored statement, above those of its facts that are not empty. */
export function Statement({
  sql,
  facts,
}: {
  readonly sql: Row[string] | undefined;
  readonly facts: readonly (Row[string] | undefined)[];
}) {
  return (
    <>
      <code class="statement">{sql}</code>
      <p class="hint">{facts.filter(Boolean).join(' · ')}</p>
    </>
  );
}

/** A column of timestamps, which are not wrapped. */
export function timeColumn(
  header: string,
  name: string,
  { zone }: Session,
  detail?: TimeDetail,
): ListColumn<Row> {
  return {
    header,
    cell: (row) => <span class="unbroken">{timeCell(row[name], zone, detail)}</span>,
  };
}
