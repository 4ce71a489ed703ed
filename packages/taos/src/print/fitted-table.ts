import { SqlType, type Batch, type Precision } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { NULL_TEXT, cellReader, isRightAligned, type CellReader, type Style } from './cell.ts';
import { displayWidth, fitToWidth, onOneLine, padToWidth } from './display-width.ts';
import { CELL_FRAME, tableHeader, verticalLayout, type RowPrinter } from './table.ts';

/** Rows that are measured together before any is printed. */
const PAGE_ROWS = 1000;

/** The space for a table, in terminal columns. */
export interface Room {
  readonly terminalWidth: number;
  /** Longer strings are cut as far as the table needs it to fit. */
  readonly minStringWidth: number;
  /** Longer strings are always cut. */
  readonly maxStringWidth: number;
}

/**
 * The layout on a terminal: columns are as wide as their content, and rows that do not fit are
 * printed vertically. Columns only grow from page to page, and the header is repeated when they do.
 */
export class FittedTable implements RowPrinter {
  /** The real header depends on the rows, and comes with them. */
  readonly header = '';
  readonly #columns: readonly ResultColumn[];
  readonly #readers: readonly CellReader[];
  readonly #room: Room;
  /** The width of each column's widest value so far. */
  readonly #widest: number[];
  readonly #page: (readonly string[])[] = [];
  #printedRows = 0;
  #printedHeader = '';

  constructor(columns: readonly ResultColumn[], precision: Precision, style: Style, room: Room) {
    this.#columns = columns;
    this.#readers = columns.map((column) => cellReader(column, precision, style, 'terminal'));
    this.#room = room;
    this.#widest = columns.map(() => 0);
  }

  rows(batch: Batch, from: number, to: number): string {
    let text = '';
    for (let row = from; row < to; row++) {
      const values = this.#readers.map((read, i) =>
        onOneLine(read(batch.columns[i]!, row) ?? NULL_TEXT),
      );
      for (const [i, value] of values.entries())
        this.#widest[i] = Math.max(this.#widest[i]!, displayWidth(value));
      this.#page.push(values);
      if (this.#page.length === PAGE_ROWS) text += this.flush();
    }
    return text;
  }

  flush(): string {
    const page = this.#page.splice(0);
    if (page.length === 0) return '';
    const firstNumber = this.#printedRows + 1;
    this.#printedRows += page.length;
    const widths = this.#fittingWidths();
    if (widths !== undefined) return this.#table(page, widths, fitToWidth);
    // A single column, such as a plan, reads better if the terminal wraps its long lines.
    if (this.#columns.length === 1)
      return this.#table(page, [this.#room.terminalWidth - CELL_FRAME], padToWidth);
    const layOut = verticalLayout(this.#columns);
    return page.map((values, i) => layOut(values, firstNumber + i)).join('');
  }

  /** The widths that show the most of each string. Undefined if the table cannot fit. */
  #fittingWidths(): number[] | undefined {
    const { terminalWidth, minStringWidth, maxStringWidth } = this.#room;
    // No string can be wider than the terminal, so the search need not start higher.
    const highest = Math.min(maxStringWidth, terminalWidth);
    for (let limit = highest; limit >= Math.min(minStringWidth, highest); limit--) {
      const widths = this.#widthsWithin(limit);
      const total = widths.reduce((sum, width) => sum + width + CELL_FRAME, 0);
      if (total <= terminalWidth) return widths;
    }
    return undefined;
  }

  #widthsWithin(stringLimit: number): number[] {
    return this.#columns.map(({ name, type }, i) => {
      const isText = type !== SqlType.TIMESTAMP && !isRightAligned(type, false);
      const width = isText ? Math.min(this.#widest[i]!, stringLimit) : this.#widest[i]!;
      return Math.max(width, displayWidth(name));
    });
  }

  #table(
    page: readonly (readonly string[])[],
    widths: readonly number[],
    fit: typeof fitToWidth,
  ): string {
    const header = tableHeader(this.#columns, widths);
    let text = header === this.#printedHeader ? '' : header;
    this.#printedHeader = header;
    for (const values of page) {
      for (const [i, value] of values.entries()) {
        const isRight = isRightAligned(this.#columns[i]!.type, false);
        text += ` ${isRight ? value.padStart(widths[i]!) : fit(value, widths[i]!)} |`;
      }
      text += '\n';
    }
    return text;
  }
}
