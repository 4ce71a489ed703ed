import type { TimeZone } from '@tdnode/common';
import { useEffect, useId, useMemo, useState } from 'preact/hooks';
import { chartKindOf } from '../../model/chart-shape.ts';
import { csvOf } from '../../model/csv.ts';
import { countText } from '../../model/format.ts';
import type { Table } from '../../model/table.ts';
import type { RowsResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { copyText } from '../clipboard.ts';
import { EmptyRange } from './empty-range.tsx';
import { ExportButton } from './export-button.tsx';
import { Grid } from './grid.tsx';
import { isPlan, PlanView } from './plan-view.tsx';
import { QueryChart } from './query-chart.tsx';
import type { RangeControl } from './use-time-range.ts';

const MAX_COPIED_ROWS = 100_000;

/** Copies tab-separated cells for pasting into a spreadsheet; false if the browser refuses. */
function copy({ columns, rows }: Table): boolean {
  const pieces = csvOf({ columns, rows: Math.min(rows, MAX_COPIED_ROWS) }, undefined, '\t');
  return copyText([...pieces].join(''));
}

interface Props {
  readonly result: RowsResult;
  /** The session's zone, which may have changed since the statement ran. */
  readonly zone: TimeZone;
  /** Set if the statement uses the time range. The chart is then shown first, and zooming reruns it. */
  readonly range: RangeControl | undefined;
}

/** Shows a result as a grid, a chart or a plan, with copy and export buttons. */
export function ResultView({ result, zone, range }: Props) {
  const words = useWords().query;
  const id = useId();
  const { truncatedBy, warning = '', session, sql } = result;
  const table = useMemo(
    () => ({ ...result.table, columns: result.table.columns.map((column) => column.inZone(zone)) }),
    [result, zone],
  );
  const [wantsChart, setWantsChart] = useState<boolean | undefined>();
  // Rows that were cut off must not look like silence.
  const span = truncatedBy === undefined ? result.span : undefined;
  const kind = chartKindOf(table, span);
  const isChart = kind !== undefined && (wantsChart ?? (range !== undefined || kind === 'number'));
  const [isCopied, setIsCopied] = useState(false);
  useEffect(() => setIsCopied(false), [table]);
  if (isPlan(table)) return <PlanView table={table} />;
  if (range !== undefined && table.rows === 0)
    return <EmptyRange key={sql} session={session} sql={sql} control={range} />;
  return (
    <section class="answer" aria-label={words.answer}>
      <div class="answer-bar">
        <fieldset
          class="choice"
          disabled={kind === undefined}
          title={kind === undefined ? words.noChart : undefined}
        >
          {([false, true] as const).map((one) => (
            <label key={String(one)}>
              <input
                type="radio"
                name={id}
                checked={one === isChart}
                onChange={() => setWantsChart(one)}
              />
              <span>{one ? words.chart : words.table}</span>
            </label>
          ))}
        </fieldset>
        {warning !== '' && <p class="cut">{warning}</p>}
        {truncatedBy !== undefined && (
          <p class="cut">{words.cut[truncatedBy](countText(table.rows))}</p>
        )}
        <button type="button" class="quiet" onClick={() => setIsCopied(copy(table))}>
          {isCopied ? words.copied : words.copy}
        </button>
        <ExportButton result={{ ...result, table }} format="csv" />
        <ExportButton result={result} format="parquet" />
      </div>
      {isChart ? (
        <QueryChart
          key={table.columns.map(({ name }) => name).join()}
          session={session}
          table={table}
          sql={sql}
          span={span}
          range={range}
        />
      ) : (
        <Grid table={table} isLive={result.received !== undefined} />
      )}
    </section>
  );
}
