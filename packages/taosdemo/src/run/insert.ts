/**
 * Writes the rows of a table job. Each worker fills its share of the tables, either one by one or
 * interleaved (`interlaceRows`). While one worker's request is in flight, another builds its next.
 */
import { InsertStatement } from '../generate/statement.ts';
import type { RowSource } from '../generate/row-source.ts';
import type { Latencies } from '../report/latencies.ts';
import type { TableFamily } from './create.ts';
import type { Transport } from './transport.ts';
import { pause, runWorkers, shareOf, type Stop } from './workers.ts';

/** Running totals, updated after each request. */
export interface InsertTotals {
  rows: number;
  affected: number;
  readonly latencies: Latencies;
}

/** The inputs of `insertRows`. */
export interface InsertRun {
  readonly family: TableFamily;
  readonly source: RowSource;
  readonly transport: Transport;
  readonly threads: number;
  readonly rowsPerRequest: number;
  readonly stop: Stop;
  /** The tables to write, by index. */
  readonly tables: TableList;
  readonly totals: InsertTotals;
  readonly onProgress: () => void;
}

/** An indexed list of table names. */
export interface TableList {
  readonly count: number;
  /** `db.name`. */
  name(index: number): string;
}

/** Writes all rows with up to `threads` concurrent workers. */
export async function insertRows(run: InsertRun): Promise<void> {
  const workers = Math.min(run.threads, run.tables.count);
  await runWorkers(workers, run.stop, async (worker, shouldContinue) => {
    const [from, to] = shareOf(run.tables.count, worker, workers);
    const writer = new Writer(run, worker, shouldContinue);
    if (run.family.job.interlaceRows > 0) await writer.interlace(from, to);
    else await writer.fill(from, to);
  });
}

class Writer {
  readonly #run: InsertRun;
  readonly #worker: number;
  readonly #shouldContinue: () => boolean;
  readonly #statement: InsertStatement;

  constructor(run: InsertRun, worker: number, shouldContinue: () => boolean) {
    this.#run = run;
    this.#worker = worker;
    this.#shouldContinue = shouldContinue;
    this.#statement = new InsertStatement(run.source, run.family.job.maxSqlBytes);
  }

  /** Fills one table after another. A request never spans two tables. */
  async fill(from: number, to: number): Promise<void> {
    const { rowsPerRequest, family } = this.#run;
    const { insertRows: rows } = family.job;
    for (let table = from; table < to; table++) {
      for (let row = 0; row < rows && this.#shouldContinue();) {
        row += this.#add(table, row, Math.min(rowsPerRequest, rows - row));
        await this.#send();
      }
    }
  }

  /**
   * Writes `interlaceRows` rows of each table in rotation, packing as many tables into a request as
   * fit.
   */
  async interlace(from: number, to: number): Promise<void> {
    const { rowsPerRequest, family } = this.#run;
    const { insertRows: rows, interlaceRows } = family.job;
    const each = Math.min(interlaceRows, rowsPerRequest);
    for (let row = 0; row < rows; row += each) {
      for (let table = from; table < to && this.#shouldContinue(); table++) {
        await this.#addWhole(table, row, Math.min(each, rows - row));
      }
    }
    if (this.#statement.rows > 0) await this.#send();
  }

  /** Adds `count` rows of a table, sending the statement whenever it is full. */
  async #addWhole(table: number, first: number, count: number): Promise<void> {
    for (let row = first; row < first + count;) {
      const capacity = this.#run.rowsPerRequest - this.#statement.rows;
      const added =
        capacity === 0 ? 0 : this.#add(table, row, Math.min(capacity, first + count - row));
      row += added;
      if (row < first + count) await this.#send();
    }
  }

  #add(table: number, row: number, count: number): number {
    const { family, tables } = this.#run;
    const using = family.job.autoCreate && row === 0 ? ` ${family.using(table)}` : '';
    const head = Buffer.from(`${tables.name(table)}${using} values `);
    return this.#statement.add(head, table, row, count);
  }

  /** Sends the statement and begins a new one. */
  async #send(): Promise<void> {
    const { transport, totals, family, onProgress } = this.#run;
    const statement = this.#statement;
    if (statement.rows === 0) throw new Error('a row exceeds the maximum statement length');
    const started = performance.now();
    const affected = await transport.execute(statement.text, this.#worker);
    const ms = performance.now() - started;
    totals.affected += affected;
    totals.latencies.add(ms);
    totals.rows += statement.rows;
    statement.reset();
    onProgress();
    if (ms < family.job.intervalMs) await pause(family.job.intervalMs - ms);
  }
}
