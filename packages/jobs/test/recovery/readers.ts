/** A subscriber and a continuous query, and what the model expects of them. */
import { type LocalDnode } from '@tdnode/testcluster';
import { until, sql } from '@tdnode/testkit';
import { expect } from 'vitest';
import { HttpStream, StreamRefusal } from '../../../http/test/http-stream.ts';
import type { Table } from './history.ts';

const ROWS_LOST = 4098;

/** Reads the topic `power_rows` now and then, from its last resume token. */
export class Subscriber {
  /** Whether the server has forgotten records since the last read, so that it may refuse the token. */
  mayBeRefused = false;
  readonly #received = new Set<unknown>();
  #token = '';

  /** Starts at the end of the topic, as if it had read the rows of `tables`. */
  async begin(server: LocalDnode, tables: readonly Table[]): Promise<void> {
    const stream = await HttpStream.open(server.rest, { topic: 'power_rows' });
    stream.close();
    this.#token = stream.token;
    this.mayBeRefused = false;
    for (const row of tables.flatMap(({ rows }) => rows)) this.#received.add(row);
  }

  /** Reads until it has every row that queries see, or is told that rows are lost. */
  async expectComplete(server: LocalDnode, tables: readonly Table[]): Promise<void> {
    const refusal = await this.#read(
      server,
      tables.flatMap(({ rows, isDropped }) => (isDropped ? [] : rows)),
    );
    if (refusal === undefined) return;
    expect({ refusal, mayBeRefused: this.mayBeRefused }).toEqual({
      refusal: expect.stringContaining(String(ROWS_LOST)),
      mayBeRefused: true,
    });
    await this.begin(server, tables);
  }

  async #read(server: LocalDnode, wanted: readonly number[]): Promise<string | undefined> {
    const stream = await HttpStream.open(server.rest, {
      topic: 'power_rows',
      resume: this.#token,
    }).catch((error: unknown) => {
      if (error instanceof StreamRefusal) return error.message;
      throw error;
    });
    if (typeof stream === 'string') return stream;
    try {
      const missing = () => wanted.filter((row) => !this.#received.has(row));
      for (let idle = 0; missing().length > 0;) {
        const message = await stream.next();
        if (message === undefined || message.type === 'failure') return JSON.stringify(message);
        for (const [, row] of message.data ?? []) this.#received.add(row);
        if (message.type === 'idle' && ++idle === 4)
          expect(missing(), 'rows that were skipped').toEqual([]);
      }
      this.#token = stream.token;
      return undefined;
    } finally {
      stream.close();
    }
  }
}

/** The continuous query that counts the rows of each minute. */
export class MinuteCounts {
  /** The minutes that were written or undropped last. A drop or a delete leaves results as they are. */
  readonly #due = new Set<number>();
  /** After a delete or a drop, the query may skip late rows until it is told to recalculate. */
  #hasLostRows = false;

  shown(rows: readonly number[]): void {
    for (const row of rows) this.#due.add(minuteOf(row));
  }

  hidden(rows: readonly number[]): void {
    for (const row of rows) this.#due.delete(minuteOf(row));
    this.#hasLostRows = true;
  }

  forget(): void {
    this.#due.clear();
  }

  async expectCurrent(server: LocalDnode, live: readonly Table[], firstMs: number): Promise<void> {
    const minutes = live.flatMap(({ rows }) => rows.map(minuteOf));
    const wanted = [...this.#due].map((due) => [due, minutes.filter((one) => one === due).length]);
    await until(async () => {
      const pending = (await sql(server, 'show cluster streams'))[0]!.at(-1);
      if (this.#hasLostRows && pending === 0) await sql(server, 'recalculate stream counts from 0');
      const rows = await sql(server, 'select cast(ts as bigint), n from results.minutes');
      const counts = new Map(rows.map(([ts, n]) => [(Number(ts) - firstMs) / 60_000, n]));
      expect([...this.#due].map((due) => [due, counts.get(due)])).toEqual(wanted);
    });
  }
}

function minuteOf(row: number): number {
  return Math.floor(row / 60);
}
