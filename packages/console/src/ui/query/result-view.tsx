import { useEffect, useState } from 'preact/hooks';
import { shapeOf } from '../../model/chart-shape.ts';
import { csvOf } from '../../model/csv.ts';
import { countText } from '../../model/format.ts';
import type { Table } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import type { StatementResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { Chart } from './chart.tsx';
import { ExportButton } from './export-button.tsx';
import { Grid } from './grid.tsx';
import { isPlan, PlanView } from './plan-view.tsx';
import type { RangeControl } from './use-time-range.ts';

type Rows = Extract<StatementResult, { readonly kind: 'rows' }>;

const MAX_COPIED_ROWS = 100_000;

/**
 * Copies tab-separated cells for pasting into a spreadsheet. It avoids `navigator.clipboard`, which
 * requires HTTPS.
 */
function copy({ columns, rows }: Table): void {
  const text = [...csvOf({ columns, rows: Math.min(rows, MAX_COPIED_ROWS) }, undefined, '\t')].join(
    '',
  );
  const listen = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', listen, { once: true });
  document.execCommand('copy');
}

/** Shows a result as a grid, a chart or a plan, with copy and export buttons. */
export function ResultView({
  session,
  result,
  isOverTime,
  range,
}: {
  readonly session: Session;
  readonly result: Rows;
  /**
   * Whether the statement uses the time range. If so, the chart is shown first and zooming reruns
   * the statement.
   */
  readonly isOverTime: boolean;
  readonly range: RangeControl;
}) {
  const words = useWords().query;
  const { table, truncatedBy } = result;
  const [isChart, setIsChart] = useState(() => isOverTime || shapeOf(table)?.kind === 'number');
  const [isCopied, setIsCopied] = useState(false);
  useEffect(() => setIsCopied(false), [table]);
  if (isPlan(table)) return <PlanView table={table} />;
  return (
    <section class="answer" aria-label={words.answer}>
      <div class="answer-bar">
        <fieldset class="choice">
          {([false, true] as const).map((one) => (
            <label key={String(one)}>
              <input
                type="radio"
                name="view"
                checked={one === isChart}
                onChange={() => setIsChart(one)}
              />
              <span>{one ? words.chart : words.table}</span>
            </label>
          ))}
        </fieldset>
        {truncatedBy !== undefined && (
          <p class="cut">{words.cut[truncatedBy](countText(table.rows))}</p>
        )}
        <button type="button" class="quiet" onClick={() => (copy(table), setIsCopied(true))}>
          {isCopied ? words.copied : words.copy}
        </button>
        <ExportButton session={session} result={result} />
      </div>
      {isChart ? (
        <Chart table={table} range={isOverTime ? range : undefined} />
      ) : (
        <Grid table={table} isLive={result.received !== undefined} />
      )}
    </section>
  );
}
