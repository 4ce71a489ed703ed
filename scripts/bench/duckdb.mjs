// DuckDB in this process, on a database file in a temporary folder, as an engine to compare with.
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { ownCpuMs } from './measures.mjs';

const NO_DOWNLOADS = { autoinstall_known_extensions: 'false', autoload_known_extensions: 'false' };

const plainValue = (value) => (value === null || typeof value === 'string' ? value : Number(value));

export class DuckDb {
  name = 'DuckDB';
  #folder;
  #instance;
  #connection;

  /** `settings` are DuckDB's, such as `threads`. */
  static async open(settings = {}) {
    const duckdb = new DuckDb();
    duckdb.#folder = mkdtempSync(path.join(tmpdir(), 'tdnode-bench-'));
    duckdb.#instance = await DuckDBInstance.create(path.join(duckdb.#folder, 'db'), {
      ...NO_DOWNLOADS,
      ...settings,
    });
    duckdb.#connection = await duckdb.#instance.connect();
    const about = await duckdb.#connection.runAndReadAll(
      `select version() || ', ' || current_setting('threads') || ' threads'`,
    );
    duckdb.name = `DuckDB ${about.getRows()[0][0]}`;
    return duckdb;
  }

  /** CPU time so far, ms. The driver only waits while a query runs. */
  get cpuMs() {
    return ownCpuMs();
  }

  /** Stores the table `(ts, v, device)` in the order of devices and times, and compresses it. */
  async load(table, devices) {
    const file = path.join(this.#folder, `${table}.csv`);
    for (const [device, { times, values }] of devices.entries())
      appendFileSync(file, Array.from(times, (ts, i) => `${ts},${values[i]},${device}\n`).join(''));
    await this.#connection.run(
      `create table ${table} as select epoch_ms(ms) as ts, v, device
       from read_csv($1, header = false, columns = {ms: 'bigint', v: 'double', device: 'integer'})`,
      [file],
    );
    await this.#connection.run('checkpoint');
  }

  /** The rows of a result of numbers and strings. */
  async rows(sql) {
    const result = await this.#connection.runAndReadAll(sql);
    return result.getRows().map((row) => row.map(plainValue));
  }

  /** The size of all tables, as of the last checkpoint. */
  async diskBytes() {
    const [[bytes]] = await this.rows(
      'select used_blocks * block_size from pragma_database_size()',
    );
    return bytes;
  }

  close() {
    this.#connection.closeSync();
    this.#instance.closeSync();
    rmSync(this.#folder, { recursive: true });
  }
}
