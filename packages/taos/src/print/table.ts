/**
 * The result layouts of 2.1.2: ` value | value |` under a centred header and a line of `=`, or with
 * `\G`, one line per value under the row number. Unlike in 2.1.2, headers stay aligned when a name
 * has wide characters or is wider than its values.
 */
import type { Batch, Precision } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import {
  NULL_TEXT,
  cellReader,
  columnWidth,
  isRightAligned,
  type CellReader,
  type Style,
} from './cell.ts';
import { displayWidth, fitToWidth } from './display-width.ts';

/** Formats the rows of one result, batch by batch. */
export interface RowPrinter {
  /** Printed before the first row. */
  readonly header: string;
  /** Formats rows `[from, to)` of a batch. `number` is the 1-based row number of the first. */
  rows(batch: Batch, from: number, to: number, number: number): string;
}

interface TableColumn {
  readonly column: ResultColumn;
  readonly width: number;
  readonly read: CellReader;
}

/** Returns the layout with one line per row. */
export function tablePrinter(
  columns: readonly ResultColumn[],
  precision: Precision,
  style: Style,
): RowPrinter {
  const laidOut = columns.map((column) => ({
    column,
    width: columnWidth(column, precision, style),
    read: cellReader(column, precision, style, 'table'),
  }));
  return {
    header: headerOf(laidOut),
    rows(batch, from, to) {
      let text = '';
      for (let row = from; row < to; row++) {
        for (let i = 0; i < laidOut.length; i++)
          text += ` ${cell(laidOut[i]!, laidOut[i]!.read(batch.columns[i]!, row))} |`;
        text += '\n';
      }
      return text;
    },
  };
}

function headerOf(columns: readonly TableColumn[]): string {
  let names = '';
  let width = 0;
  for (const { column, width: ownWidth } of columns) {
    const padding = ownWidth - displayWidth(column.name);
    const left = Math.floor(padding / 2);
    names += ` ${' '.repeat(left)}${fitToWidth(column.name, 0)}${' '.repeat(padding - left)} |`;
    width += ownWidth + 3;
  }
  return `${names}\n${'='.repeat(width)}\n`;
}

function cell({ column, width }: TableColumn, text: string | undefined): string {
  if (isRightAligned(column.type, text === undefined)) return (text ?? NULL_TEXT).padStart(width);
  return fitToWidth(text ?? NULL_TEXT, width);
}

/** Returns the layout with one line per value. */
export function verticalPrinter(
  columns: readonly ResultColumn[],
  precision: Precision,
  style: Style,
): RowPrinter {
  const widest = Math.max(...columns.map(({ name }) => displayWidth(name)));
  const labels = columns.map(
    ({ name }) => `${' '.repeat(widest - displayWidth(name))}${fitToWidth(name, 0)}: `,
  );
  const readers = columns.map((column) => cellReader(column, precision, style, 'line'));
  const stars = '*'.repeat(27);
  return {
    header: '',
    rows(batch, from, to, number) {
      let text = '';
      for (let row = from; row < to; row++) {
        text += `${stars} ${number + row - from}.row ${stars}\n`;
        for (let i = 0; i < readers.length; i++) {
          const value = readers[i]!(batch.columns[i]!, row);
          text += `${labels[i]}${fitToWidth(value ?? NULL_TEXT, 0)}\n`;
        }
      }
      return text;
    },
  };
}
