import { Agent, request } from 'node:http';
import type { CollectedRows, CellValue } from '@tdnode/client';
import { ErrorCode, TaosError, type SqlType } from '@tdnode/common';
import type { Connection } from '../job.ts';
import type { Transport } from './transport.ts';

/** Offset of the REST port from serverPort. */
const REST_OFFSET = 11;
const ROUNDS = 20;
const PAUSE_MS = 250;
const IDLE_SOCKETS = 1000;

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
  readonly #endPoints: readonly string[];
  readonly #authorization: string;
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: IDLE_SOCKETS });

  /** `endPoints` have the dnodes' serverPorts. */
  constructor(endPoints: readonly string[], { user, password }: Connection) {
    this.#endPoints = endPoints;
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

  close(): Promise<void> {
    this.#agent.destroy();
    return Promise.resolve();
  }

  /** Tries the dnodes in rotation until one responds, for up to `ROUNDS` rounds. */
  async #send(sql: string | Uint8Array, dnodeIndex: number, path: string): Promise<RestResponse> {
    let failure: unknown;
    for (let round = 0; round < ROUNDS; round++) {
      for (let i = 0; i < this.#endPoints.length; i++) {
        const endPoint = this.#endPoints[(dnodeIndex + i) % this.#endPoints.length]!;
        try {
          return parseResponse(await this.#post(endPoint, path, sql));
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

  #post(endPoint: string, path: string, body: string | Uint8Array): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const call = request(
        {
          ...restAddress(endPoint),
          path: `${path}?dialect=2&response_format=2`,
          method: 'POST',
          agent: this.#agent,
          headers: {
            authorization: this.#authorization,
            'content-length': Buffer.byteLength(body),
          },
        },
        (response) => {
          const chunks: Buffer[] = [];
          response.on('data', (chunk: Buffer) => chunks.push(chunk));
          response.once('end', () => resolve(Buffer.concat(chunks)));
          response.once('error', reject);
        },
      );
      call.once('error', reject);
      call.end(body);
    });
  }
}

/** Returns the REST address of the dnode with this end point. */
export function restAddress(endPoint: string): { readonly host: string; readonly port: number } {
  const colon = endPoint.lastIndexOf(':');
  return { host: endPoint.slice(0, colon), port: Number(endPoint.slice(colon + 1)) + REST_OFFSET };
}

/** Parses a response; throws TaosError if it is an error. */
function parseResponse(body: Buffer): RestResponse {
  const response = JSON.parse(body.toString('utf8')) as RestResponse;
  if (response.status === 'succ') return response;
  throw new TaosError(response.code ?? ErrorCode.RPC_APP_ERROR, response.desc);
}
