/**
 * Runs queries on the `/rest/sqlt` endpoint of TDengine 2.x, which prints timestamps as ticks, or on
 * `/rest/sql` of TDengine 3's taosAdapter.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { TaosError } from '@tdnode/common';
import { Pool } from 'undici';
import type { Connection } from '../arguments.ts';
import { DumpError } from '../dump-error.ts';
import { parseRestJson, textOf, type RestValue } from './rest-json.ts';
import { readTdengine3Response } from './tdengine3-response.ts';

const ATTEMPTS = 3;
const PAUSE_MS = 500;
const SQL_SHOWN = 120;
const NOT_FOUND = 404;

/** The result of a query. TDengine silently truncates it at `restfulRowLimit`. */
export interface RestResult {
  readonly names: readonly string[];
  readonly rows: readonly (readonly RestValue[])[];
  /** Whether the server reported truncation, as TDnode does. */
  readonly isTruncated: boolean;
}

/** A server's REST API, as one user. */
export class RestClient {
  /** Whether the server has responded as TDnode does, with a `code` beside the status `succ`. */
  isTdnode = false;
  /** Set by `detectVersion`. */
  isTdengine3 = false;
  readonly #base: string;
  readonly #pool: Pool;
  readonly #authorization: string;

  constructor(base: string, { user, password }: Pick<Connection, 'user' | 'password'>) {
    this.#base = base;
    // A proxy may offer HTTP/2, but the source itself speaks only HTTP/1.1.
    this.#pool = new Pool(new URL(base).origin, { allowH2: false });
    this.#authorization = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  }

  /** Whether the text of every FLOAT and DOUBLE identifies its value. */
  get printsExactly(): boolean {
    return this.isTdnode || this.isTdengine3;
  }

  /** Recognizes taosAdapter 3, which has `/rest/sql` but no `/rest/sqlt`. */
  async detectVersion(): Promise<void> {
    const probe = 'select server_version()';
    if ((await this.#post(probe)).statusCode !== NOT_FOUND) return;
    this.isTdengine3 = true;
    const { bytes } = await this.#post(probe);
    this.isTdengine3 = bytes.toString('latin1').startsWith('{"code":');
  }

  /** Throws TaosError if the server refuses the query, and DumpError if there is no valid response. */
  async query(sql: string): Promise<RestResult> {
    const { statusCode, bytes } = await this.#post(sql);
    const shown = sql.length > SQL_SHOWN ? `${sql.slice(0, SQL_SHOWN)}…` : sql;
    const invalid = (why: string): DumpError =>
      new DumpError(
        `${this.#url.href} did not answer "${shown}" as TDengine ${this.isTdengine3 ? 3 : 2} does (HTTP ${statusCode}): ${why}`,
      );
    let body: RestValue;
    try {
      body = parseRestJson(bytes);
    } catch (error) {
      throw invalid((error as Error).message);
    }
    if (!(body instanceof Map)) throw invalid('the response is no JSON object');
    if (this.isTdengine3) {
      const result = readTdengine3Response(body, `${this.#url.origin}: ${shown}`);
      if (typeof result === 'string') throw invalid(result);
      return { ...result, isTruncated: false };
    }
    // A TDnode that answers in TDengine 3's format by default can be asked for the other.
    if (!this.isTdnode && body.has('code') && !body.has('status')) {
      this.isTdnode = true;
      return this.query(sql);
    }
    const status = textOf(body.get('status'));
    if (status === 'error')
      throw new TaosError(Number(textOf(body.get('code'))), textOf(body.get('desc')), {
        detail: `${this.#url.origin}: ${shown}`,
      });
    const [head, data] = [body.get('head'), body.get('data')];
    if (status !== 'succ' || !Array.isArray(head) || !Array.isArray(data))
      throw invalid('the response lacks status, head or data');
    if (!data.every((row) => Array.isArray(row) && row.length === head.length))
      throw invalid('a row lacks a value');
    this.isTdnode = body.has('code');
    return {
      names: head.map(textOf),
      rows: data as RestValue[][],
      isTruncated: body.get('truncated') === true,
    };
  }

  close(): Promise<void> {
    return this.#pool.destroy();
  }

  get #url(): URL {
    return new URL(`${this.#base}/rest/${this.isTdengine3 ? 'sql' : 'sqlt'}`);
  }

  async #post(sql: string): Promise<{ statusCode: number; bytes: Buffer }> {
    for (let attempt = 1; ; attempt++) {
      try {
        const { statusCode, body } = await this.#pool.request({
          method: 'POST',
          // TDengine 2 has no parameters. The first query, which tells the two apart, is the same in both dialects.
          path: this.#url.pathname + (this.isTdnode ? '?dialect=2&response_format=2' : ''),
          headers: { authorization: this.#authorization },
          body: sql,
        });
        return { statusCode, bytes: Buffer.from(await body.arrayBuffer()) };
      } catch (error) {
        const { message, code } = error as NodeJS.ErrnoException;
        if (attempt === ATTEMPTS)
          throw new DumpError(`no response from ${this.#url.href}: ${message || code}`);
        await pause(PAUSE_MS);
      }
    }
  }
}
