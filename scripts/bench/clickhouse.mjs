// ClickHouse in this process, through the npm package `chdb`, as an engine to compare with.
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ownCpuMs } from './measures.mjs';

export class ClickHouse {
  name = 'ClickHouse';
  /** A temporary folder, in which files to load may be put too. */
  folder;
  #session;

  /** `installedIn` is a folder in which `npm install chdb` was run. It is no dependency of the project. */
  static async open(installedIn, { threads }) {
    const { Session } = createRequire(path.resolve(installedIn, 'package.json'))('chdb');
    const clickhouse = new ClickHouse();
    clickhouse.folder = mkdtempSync(path.join(tmpdir(), 'tdnode-bench-'));
    clickhouse.#session = new Session(path.join(clickhouse.folder, 'db'));
    // The cache of conditions would let a repeated query skip the rows that it has filtered out.
    await clickhouse.rows(`set max_threads = ${threads}, use_query_condition_cache = 0,
      session_timezone = 'UTC', output_format_json_quote_64bit_integers = 0`);
    const [[version]] = await clickhouse.rows('select version()');
    clickhouse.name = `ClickHouse ${version}, ${threads} threads`;
    return clickhouse;
  }

  /** CPU time so far, ms. */
  get cpuMs() {
    return ownCpuMs();
  }

  async rows(sql) {
    const lines = this.#session.query(sql, 'JSONCompactEachRow').split('\n');
    return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
  }

  async diskBytes() {
    const [[bytes]] = await this.rows('select sum(bytes_on_disk) from system.parts where active');
    return bytes;
  }

  close() {
    this.#session.cleanup();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
