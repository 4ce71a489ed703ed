/**
 * A virtualized result grid: only the visible rows are in the DOM, so scrolling cost is independent
 * of the row count.
 */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Column, Table } from '../../model/table.ts';
import { isRepeated } from '../../model/time-text.ts';

const ROW_PX = 28;
/**
 * Browsers limit an element's height to about 16 million px. Above this cap, the scroll position is
 * scaled.
 */
const MAX_HEIGHT_PX = 8_000_000;
const SPARE_ROWS = 6;
/** Widths are in digits of the grid's font. */
const [MIN_WIDTH, MAX_WIDTH] = [4, 48];
/** The last column hides no other, so it may be wider. */
const MAX_LAST_WIDTH = 1000;
/** A cell's padding. */
const CELL_PX = 24;
/** The digits of a table may be a little wider than the unit `ch`. */
const DIGIT_CH = 1.08;
const SAMPLED_ROWS = 200;

/**
 * Estimates a column's width from rows sampled across the table, so that it stays constant while
 * scrolling.
 */
function widthOf(column: Column, rows: number, isLast: boolean): string {
  let longest = lengthOf(column.name);
  const samples = Math.min(rows, SAMPLED_ROWS);
  // A time must never lose its offset to an ellipsis, even if no sample has one.
  const withOffset =
    column.kind === 'time' &&
    column.numbers.subarray(0, rows).some((ms) => !Number.isNaN(ms) && isRepeated(ms, column.zone));
  for (let i = 1; i <= samples; i++)
    longest = Math.max(
      longest,
      lengthOf(column.textAt(Math.floor((i * rows) / samples) - 1, withOffset)),
    );
  const digits = Math.min(isLast ? MAX_LAST_WIDTH : MAX_WIDTH, Math.max(MIN_WIDTH, longest));
  return `calc(${Math.ceil(digits * DIGIT_CH)}ch + ${CELL_PX}px)`;
}

/** East Asian characters count twice. */
function lengthOf(text: string): number {
  return text.replaceAll(/[\u2E80-\uFFEF]/gu, '..').length;
}

/** A new table is shown from its top. A live one stays at its newest row, unless the user has scrolled away from it. */
export function Grid({
  table,
  isLive = false,
}: {
  readonly table: Table;
  readonly isLive?: boolean;
}) {
  const isAtEnd = useRef(true);
  const box = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ top: 0, height: 400 });
  const { columns, rows } = table;
  const template = useMemo(
    () => columns.map((column, i) => widthOf(column, rows, i === columns.length - 1)).join(' '),
    [table],
  );
  useLayoutEffect(() => {
    const element = box.current!;
    if (!isLive) element.scrollTop = 0;
    else if (isAtEnd.current) element.scrollTop = element.scrollHeight;
    const measure = (): void => {
      const { scrollTop: top, clientHeight: height, scrollHeight } = element;
      isAtEnd.current = top + height >= scrollHeight - ROW_PX;
      setView({ top, height });
    };
    const sizes = new ResizeObserver(measure);
    sizes.observe(element);
    element.addEventListener('scroll', measure, { passive: true });
    measure();
    return () => {
      sizes.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, [table]);
  const height = Math.min(MAX_HEIGHT_PX, rows * ROW_PX);
  const visibleRows = Math.ceil(view.height / ROW_PX);
  const share = height <= view.height ? 0 : view.top / (height - view.height + ROW_PX);
  const first = Math.max(0, Math.floor(Math.min(1, share) * Math.max(0, rows - visibleRows + 1)));
  const from = Math.max(0, first - SPARE_ROWS);
  const to = Math.min(rows, first + visibleRows + SPARE_ROWS);
  const offset =
    to === rows
      ? height - (to - from) * ROW_PX
      : view.top - (view.top % ROW_PX) - (first - from) * ROW_PX;
  return (
    <div
      class="grid"
      ref={box}
      role="grid"
      tabIndex={0}
      aria-rowcount={rows + 1}
      style={{ '--columns': template }}
    >
      <Head columns={columns} />
      <div class="grid-body" role="rowgroup" style={{ height: `${height}px` }}>
        <div style={{ transform: `translateY(${Math.max(0, offset)}px)` }} role="presentation">
          {Array.from({ length: to - from }, (_, i) => (
            <Row key={from + i} columns={columns} row={from + i} />
          ))}
        </div>
      </div>
    </div>
  );
}

function Head({ columns }: { readonly columns: readonly Column[] }) {
  return (
    <div class="grid-head" role="row">
      {columns.map(({ name, kind }, i) => (
        <span key={i} role="columnheader" class={kind} title={name}>
          {name}
        </span>
      ))}
    </div>
  );
}

function Row({ columns, row }: { readonly columns: readonly Column[]; readonly row: number }) {
  return (
    <div class="grid-row" role="row" aria-rowindex={row + 2}>
      {columns.map((column, i) =>
        column.isNull(row) ? (
          <span key={i} role="gridcell" class="null">
            NULL
          </span>
        ) : (
          <span key={i} role="gridcell" class={column.kind} title={column.textAt(row)}>
            {column.textAt(row)}
          </span>
        ),
      )}
    </div>
  );
}
