/** A fake server and screen for tests, and builders for results. */
import { SqlType, f64Vector, type Batch, type StrVector } from '@tdnode/common';
import type { ResultColumn, RowsImported, SqlCallResult } from '@tdnode/contracts';
import type { Server } from '../connection/server.ts';
import type { Screen } from '../run/screen.ts';

/** Records statements and computes their results with a callback. */
export class FakeServer implements Server {
  readonly statements: string[] = [];
  readonly #respond: (sql: string, signal: AbortSignal | undefined) => SqlCallResult;
  db: string | undefined;

  constructor(respond: (sql: string, signal: AbortSignal | undefined) => SqlCallResult) {
    this.#respond = respond;
  }

  async execute(
    sql: string,
    settings: { readonly signal?: AbortSignal } = {},
  ): Promise<SqlCallResult> {
    this.statements.push(sql);
    return this.#respond(sql, settings.signal);
  }

  async importRows(): Promise<RowsImported> {
    return { refusals: [], discarded: 0 };
  }

  async defaultDialectName(): Promise<string> {
    return '2';
  }

  async close(): Promise<void> {}
}

/** Records the output. */
export class FakeScreen implements Screen {
  out = '';
  err = '';
  isTerminal = false;
  width: number | undefined;

  async write(text: string): Promise<void> {
    this.out += text;
  }

  warn(text: string): void {
    this.err += text;
  }
}

/** A column of strings. */
export function strings(values: readonly (string | null)[]): StrVector {
  const parts = values.map((value) => Buffer.from(value ?? ''));
  const offsets = new Uint32Array(values.length + 1);
  parts.forEach((part, i) => (offsets[i + 1] = offsets[i]! + part.length));
  const nulls = new Uint8Array((values.length + 7) >> 3);
  values.forEach((value, i) => {
    if (value === null) nulls[i >> 3]! |= 1 << (i & 7);
  });
  return { kind: 'str', offsets, bytes: Buffer.concat(parts), nulls, nullCount: -1 };
}

/** A result with one string column. */
export function oneColumn(name: string, values: readonly string[], bytes = 32): SqlCallResult {
  return rowsOf(
    [{ name, type: SqlType.BINARY, bytes }],
    [{ rows: values.length, columns: [strings(values)] }],
  );
}

/** A result with the given columns and batches. */
export function rowsOf(columns: readonly ResultColumn[], batches: Iterable<Batch>): SqlCallResult {
  return { kind: 'rows', columns, precision: 'ms', batches };
}

/** `count` rows of one INT column `v`: 0, 1, 2, … */
export function numbers(count: number, rowsInBatch = 64): SqlCallResult {
  const batches: Batch[] = [];
  for (let from = 0; from < count; from += rowsInBatch) {
    const rows = Math.min(rowsInBatch, count - from);
    const data = Float64Array.from({ length: rows }, (_, i) => from + i);
    batches.push({ rows, columns: [f64Vector(data)] });
  }
  return rowsOf([{ name: 'v', type: SqlType.INT, bytes: 4 }], batches);
}
