import { useMemo, useState } from 'preact/hooks';
import { keyCandidatesOf, keysOf } from '../../model/chart-keys.ts';
import { chartKindOf } from '../../model/chart-shape.ts';
import { tablesReadBy } from '../../model/parse.ts';
import type { Table } from '../../model/table.ts';
import type { TimeSpan } from '../../model/time-range.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { useListing, type Listing } from '../list.tsx';
import { Chart } from './chart.tsx';
import type { RangeControl } from './use-time-range.ts';

interface Props {
  readonly session: Session;
  readonly table: Table;
  readonly sql: string;
  readonly span: TimeSpan | undefined;
  readonly range: RangeControl | undefined;
}

/** The tags of the tables that a query reads. A result's only number is drawn even if it is a tag. */
function useTags(session: Session, sql: string, { columns }: Table): Listing<string> {
  const hasChoice = columns.filter(({ kind }) => kind === 'number').length > 1;
  const tables = useMemo(() => (hasChoice ? tablesReadBy(sql) : []), [hasChoice, sql]);
  return useListing(
    async (signal) => {
      const schemas = await Promise.all(
        tables.map((name) => queryRows(session, `describe ${name}`, { signal })),
      );
      return schemas
        .flat()
        .filter((row) => row['Note'] === 'TAG')
        .map((row) => String(row['Field']));
    },
    [session.db, tables.join()],
  );
}

/** The chart of a query. It shows which columns split the rows into lines, and lets the user change them. */
export function QueryChart({ session, table, sql, span, range }: Props) {
  const { query } = useWords();
  const [chosen, setChosen] = useState<readonly number[] | undefined>();
  const tags = useTags(session, sql, table);
  const found = useMemo(() => keysOf(table, sql, tags.rows), [table, sql, tags.rows]);
  // Equal keys must not redraw the chart.
  const keys = useMemo(() => chosen ?? found, [chosen, found.join()]);
  const candidates = keyCandidatesOf(table, found);
  const toggle = (key: number): void =>
    setChosen(candidates.filter((one) => keys.includes(one) !== (one === key)));
  return (
    <div class="query-chart">
      <Chart table={table} keys={keys} span={span} range={range} />
      {tags.errorMessage !== '' && <p class="trouble">{query.noTags(tags.errorMessage)}</p>}
      {candidates.length > 0 && (
        <fieldset class="chart-keys">
          <legend>{chartKindOf(table, span) === 'bars' ? query.barsBy : query.linesBy}</legend>
          {candidates.map((key) => (
            <label key={key}>
              <input type="checkbox" checked={keys.includes(key)} onChange={() => toggle(key)} />
              {table.columns[key]!.name}
            </label>
          ))}
        </fieldset>
      )}
    </div>
  );
}
