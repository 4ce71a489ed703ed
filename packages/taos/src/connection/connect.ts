/**
 * Connects to the dnode named on the command line, or else to `firstEp` and then `secondEp` of
 * taos.cfg.
 */
import { SqlClient } from '@tdnode/client';
import { restAddress, type Clock, type TaosError } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import type { ClientTls } from '@tdnode/rpc';

/** The credentials and the dnodes to try. */
export interface ConnectOptions {
  /** Tried in order. */
  readonly endPoints: readonly string[];
  readonly user: string;
  readonly password: string;
  readonly db: string | undefined;
  readonly timezone: string;
  readonly tls: ClientTls | undefined;
  readonly program?: string;
}

/** Resolves with an authenticated client that has discovered the cluster. Throws TaosError. */
export async function connect(options: ConnectOptions): Promise<SqlClient> {
  let last: TaosError | undefined;
  for (const endPoint of options.endPoints) {
    const { user, password, db, timezone, tls, program = 'taos' } = options;
    const client = new SqlClient({
      endPoint,
      user,
      password,
      timezone,
      dialect: undefined,
      tls,
      program,
      ...(db === undefined ? {} : { db }),
    });
    try {
      await client.connect();
      return client;
    } catch (error) {
      await client.close();
      if (!(error instanceof NetworkError)) throw error;
      last = error;
    }
  }
  throw last!;
}

/** The URL of a dnode's REST port, such as `http://hadoop1:6041` for `hadoop1:6030`. */
export function restOrigin(endPoint: string, tls: ClientTls | undefined): string {
  const { host, port } = restAddress(endPoint);
  return `${tls === undefined ? 'http' : 'https'}://${host}:${port}`;
}

/** Formats the seconds since `startedMs` as printed after every result: `0.001604`. */
export function elapsed(clock: Clock, startedMs: number): string {
  return ((clock.monotonic() - startedMs) / 1000).toFixed(6);
}
