import { useMemo, useState } from 'preact/hooks';
import { keyCandidatesOf, keysOf } from '../../model/chart-keys.ts';
import type { Table } from '../../model/table.ts';
import { useWords } from '../../words/choose.ts';
import { Chart } from './chart.tsx';
import type { RangeControl } from './use-time-range.ts';

interface Props {
  readonly table: Table;
  readonly sql: string;
  readonly range: RangeControl | undefined;
}

/** The chart of a query. It shows which columns split the rows into lines, and lets the user change them. */
export function QueryChart({ table, sql, range }: Props) {
  const { query } = useWords();
  const [chosen, setChosen] = useState<readonly number[] | undefined>();
  const found = useMemo(() => keysOf(table, sql), [table, sql]);
  const keys = chosen ?? found;
  const candidates = keyCandidatesOf(table, found);
  const toggle = (key: number): void =>
    setChosen(candidates.filter((one) => keys.includes(one) !== (one === key)));
  return (
    <div class="query-chart">
      <Chart table={table} keys={keys} range={range} />
      {candidates.length > 0 && (
        <fieldset class="chart-keys">
          <legend>{query.linesBy}</legend>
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
