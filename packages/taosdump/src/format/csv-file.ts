/**
 * The CSV (RFC 4180) form of a data file: a header, `tbname` first, NULL as an empty field, the
 * empty string as `""`, and timestamps as integers in the database's precision. VARBINARY is
 * `\x7F82`; in other strings, invalid UTF-8 becomes U+FFFD.
 */
import * as fs from 'node:fs';
import { stringText, type SqlType } from '@tdnode/common';
import { csvField } from '@tdnode/importer';
import type { Cell } from '@tdnode/parquet';
import { TABLE_COLUMN, type FileOptions } from './parquet-writer.ts';

const FLUSH_CHARS = 1 << 20;

/** Writes one CSV file, with the methods of DataFile. */
export class CsvFile {
  readonly #path: string;
  readonly #fd: number;
  readonly #types: readonly SqlType[];
  #text: string;

  constructor({ path, columns }: FileOptions) {
    this.#path = path;
    this.#types = columns.map(({ type }) => type);
    this.#fd = fs.openSync(`${path}.part`, 'w');
    this.#text = `${[TABLE_COLUMN, ...columns.map(({ name }) => csvField(name))].join(',')}\r\n`;
  }

  add(table: string, columns: readonly (readonly Cell[])[], rows: number): void {
    for (let i = 0; i < rows; i++) {
      let line = csvField(table);
      for (let c = 0; c < columns.length; c++)
        line += `,${csvCell(columns[c]![i]!, this.#types[c]!)}`;
      this.#text += `${line}\r\n`;
    }
    if (this.#text.length > FLUSH_CHARS) this.#writeOut();
  }

  finish(): number {
    this.#writeOut();
    const { size } = fs.fstatSync(this.#fd);
    fs.fsyncSync(this.#fd);
    fs.renameSync(`${this.#path}.part`, this.#path);
    // Close last: after an error the caller calls `abandon`, which must find the descriptor open.
    fs.closeSync(this.#fd);
    return size;
  }

  abandon(): void {
    fs.closeSync(this.#fd);
    fs.rmSync(`${this.#path}.part`, { force: true });
  }

  #writeOut(): void {
    fs.writeFileSync(this.#fd, this.#text);
    this.#text = '';
  }
}

function csvCell(cell: Cell, type: SqlType): string {
  if (cell === null) return '';
  if (cell instanceof Uint8Array) return csvField(stringText(cell, type));
  return Object.is(cell, -0) ? '-0' : String(cell);
}
