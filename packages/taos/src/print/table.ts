/**
 * The result layouts of 2.1.2: ` value | value |` under a centred header and a line of `=`, or with
 * `\G`, one line per value under the row number. Unlike in 2.1.2, headers stay aligned when a name
 * has wide characters or is wider than its values.
 */
import type { Batch, Precision, SqlType } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { NULL_TEXT, cellReader, columnWidth, isRightAligned, type Style } from './cell.ts';
import { displayWidth, fitToWidth, padToWidth } from './display-width.ts';

/** The columns around each value: a space before it, and ` |` after it. */
export const CELL_FRAME = 3;

/** Formats the rows of one result, batch by batch. */
export interface RowPrinter {
  /** Printed before the first row. */
  readonly header: string;
  /** Formats rows `[from, to)` of a batch. `number` is the 1-based row number of the first. */
  rows(batch: Batch, from: number, to: number, number: number): string;
  /** Formats the rows that `rows` has held back. */
  flush?(): string;
}

/**
 * Returns the layout with one line per row, and widths that depend only on the columns' types. A
 * longer string is cut or, with `isWhole`, pushes the rest of its line to the right.
 */
export function tablePrinter(
  columns: readonly ResultColumn[],
  precision: Precision,
  style: Style,
  { isWhole = false } = {},
): RowPrinter {
  const widths = columns.map((column) => columnWidth(column, precision, style));
  const readers = columns.map((column) => cellReader(column, precision, style, 'table'));
  const fit = isWhole ? padToWidth : fitToWidth;
  const cell = (type: SqlType, width: number, text: string | undefined): string =>
    isRightAligned(type, text === undefined)
      ? (text ?? NULL_TEXT).padStart(width)
      : fit(text ?? NULL_TEXT, width);
  return {
    header: tableHeader(columns, widths),
    rows(batch, from, to) {
      let text = '';
      for (let row = from; row < to; row++) {
        for (let i = 0; i < columns.length; i++)
          text += ` ${cell(columns[i]!.type, widths[i]!, readers[i]!(batch.columns[i]!, row))} |`;
        text += '\n';
      }
      return text;
    },
  };
}

/** The centred names, and the line below them. */
export function tableHeader(columns: readonly ResultColumn[], widths: readonly number[]): string {
  let names = '';
  let total = 0;
  for (const [i, { name }] of columns.entries()) {
    const padding = Math.max(0, widths[i]! - displayWidth(name));
    const left = Math.floor(padding / 2);
    names += ` ${' '.repeat(left)}${fitToWidth(name, 0)}${' '.repeat(padding - left)} |`;
    total += widths[i]! + CELL_FRAME;
  }
  return `${names}\n${'='.repeat(total)}\n`;
}

/** Returns the layout with one line per value. With `isWhole`, a line break leaves a space. */
export function verticalPrinter(
  columns: readonly ResultColumn[],
  precision: Precision,
  style: Style,
  { isWhole = false } = {},
): RowPrinter {
  const layOut = verticalLayout(columns);
  const readers = columns.map((column) => cellReader(column, precision, style, 'line'));
  const fit = isWhole ? padToWidth : fitToWidth;
  return {
    header: '',
    rows(batch, from, to, number) {
      let text = '';
      for (let row = from; row < to; row++) {
        const values = readers.map((read, i) => fit(read(batch.columns[i]!, row) ?? NULL_TEXT, 0));
        text += layOut(values, number + row - from);
      }
      return text;
    },
  };
}

/** Returns a function that puts a row's values beside their names, below the row's number. */
export function verticalLayout(
  columns: readonly ResultColumn[],
): (values: readonly string[], number: number) => string {
  const widest = Math.max(...columns.map(({ name }) => displayWidth(name)));
  const labels = columns.map(
    ({ name }) => `${' '.repeat(widest - displayWidth(name))}${fitToWidth(name, 0)}: `,
  );
  const stars = '*'.repeat(27);
  return (values, number) => {
    let text = `${stars} ${number}.row ${stars}\n`;
    for (let i = 0; i < values.length; i++) text += `${labels[i]}${values[i]}\n`;
    return text;
  };
}
