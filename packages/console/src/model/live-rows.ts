/** The newest rows of a subscription, bounded in number and size. Pure. */
import type { TimeZone } from '@tdnode/common';
import { ResultReader, DATA } from './result-reader.ts';
import type { Table } from './table.ts';

/** Older rows are dropped beyond this number. */
export const MAX_LIVE_ROWS = 10_000;
/** They are also dropped when their messages exceed so many characters. */
const MAX_CHARACTERS = 20_000_000;

/** Column descriptions, as `column_meta` has them. */
export type ColumnMeta = readonly (readonly [name: string, type: number, bytes: number])[];

interface Message {
  readonly line: string;
  readonly rows: number;
}

/** Keeps messages as text, so that those which are dropped before the next `table` are never parsed. */
export class LiveRows {
  /** All rows so far, including dropped ones. */
  received = 0;
  #meta: ColumnMeta;
  #messages: Message[] = [];
  #characters = 0;
  #rows = 0;

  constructor(meta: ColumnMeta) {
    this.#meta = meta;
  }

  /** Takes a line of the type `rows`. One with other columns replaces all rows before it. */
  add(line: string): void {
    const head = `${line.slice(0, line.indexOf(DATA))}}`;
    const { column_meta: meta } = JSON.parse(head) as { readonly column_meta: ColumnMeta };
    if (JSON.stringify(meta) !== JSON.stringify(this.#meta)) {
      this.#meta = meta;
      this.#messages = [];
      this.#characters = this.#rows = 0;
    }
    const rows = Number.parseInt(line.slice(line.lastIndexOf(':') + 1), 10);
    this.#messages.push({ line, rows });
    this.#characters += line.length;
    this.#rows += rows;
    this.received += rows;
    while (this.#canDropOldest()) {
      const oldest = this.#messages.shift()!;
      this.#characters -= oldest.line.length;
      this.#rows -= oldest.rows;
    }
  }

  /** The kept rows, oldest first, as a new table. */
  table(zone: TimeZone): Table {
    const reader = new ResultReader(zone);
    const head = this.#meta.map(([name]) => name);
    reader.push(`${JSON.stringify({ head, column_meta: this.#meta }).slice(0, -1)}${DATA}`);
    for (const { line } of this.#messages)
      reader.push(line.slice(line.indexOf(DATA) + DATA.length, line.lastIndexOf(']')));
    const from = Math.max(0, reader.rows - MAX_LIVE_ROWS);
    return {
      columns: reader.columns.map((column) => column.from(from)),
      rows: reader.rows - from,
    };
  }

  #canDropOldest(): boolean {
    if (this.#messages.length === 1) return false;
    return (
      this.#rows - this.#messages[0]!.rows >= MAX_LIVE_ROWS || this.#characters > MAX_CHARACTERS
    );
  }
}
