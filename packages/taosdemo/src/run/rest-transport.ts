import type { CollectedRows, CellValue } from '@tdnode/client';
import { ErrorCode, TaosError, restAddress, type SqlType } from '@tdnode/common';
import { Pool } from 'undici';
import type { Connection } from '../job.ts';
import type { Transport } from './transport.ts';

const ROUNDS = 20;
const PAUSE_MS = 250;

/** The response of `/rest/sql`. */
interface RestResponse {
  readonly status: 'succ' | 'error';
  readonly code?: number;
  readonly desc?: string;
  readonly column_meta?: readonly (readonly [string, SqlType, number])[];
  readonly data?: readonly (readonly CellValue[])[];
}

/** Sends statements to `/rest/sql`, failing over to the next dnode if one does not respond. */
export class RestTransport implements Transport {
  readonly #pools: readonly Pool[];
  readonly #authorization: string;

  /** `endPoints` have the dnodes' serverPorts. */
  constructor(endPoints: readonly string[], { user, password }: Connection) {
    // A query may take any time.
    const limits = { headersTimeout: 0, bodyTimeout: 0 };
    this.#pools = endPoints
      .map(restAddress)
      .map(({ host, port }) => new Pool(`http://${host}:${port}`, limits));
    this.#authorization = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  }

  async execute(sql: string | Uint8Array, dnodeIndex: number): Promise<number> {
    const { data } = await this.#send(sql, dnodeIndex, '/rest/sql');
    return Number(data?.[0]?.[0] ?? 0);
  }

  async query(
    sql: string,
    { dnodeIndex, db }: { readonly dnodeIndex: number; readonly db?: string },
  ): Promise<CollectedRows> {
    const path = db === undefined ? '/rest/sqlt' : `/rest/sqlt/${db}`;
    const { column_meta: meta = [], data = [] } = await this.#send(sql, dnodeIndex, path);
    return { columns: meta.map(([name, type, bytes]) => ({ name, type, bytes })), rows: data };
  }

  async close(): Promise<void> {
    await Promise.all(this.#pools.map((pool) => pool.destroy()));
  }

  /** Tries the dnodes in rotation until one responds, for up to `ROUNDS` rounds. */
  async #send(sql: string | Uint8Array, dnodeIndex: number, path: string): Promise<RestResponse> {
    let failure: unknown;
    for (let round = 0; round < ROUNDS; round++) {
      for (let i = 0; i < this.#pools.length; i++) {
        const pool = this.#pools[(dnodeIndex + i) % this.#pools.length]!;
        try {
          const { body } = await pool.request({
            path: `${path}?dialect=2&response_format=2`,
            method: 'POST',
            headers: { authorization: this.#authorization },
            body: sql,
          });
          return parseResponse(await body.text());
        } catch (error) {
          if (error instanceof TaosError) throw error;
          failure = error;
        }
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    throw new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, {
      detail: `no dnode answers REST: ${String(failure)}`,
    });
  }
}

/** Parses a response; throws TaosError if it is an error. */
function parseResponse(body: string): RestResponse {
  const response = JSON.parse(body) as RestResponse;
  if (response.status === 'succ') return response;
  throw new TaosError(response.code ?? ErrorCode.RPC_APP_ERROR, response.desc);
}
