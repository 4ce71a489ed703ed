/** Connects to the cluster that a job names, and discovers all its dnodes. */
import { existsSync, readFileSync } from 'node:fs';
import { clientConfigPath } from '@tdnode/cli';
import { RETRY_EVERYTHING, SqlClient, collectRows, type CollectedRows } from '@tdnode/client';
import { parseConfig, readHostDefaults } from '@tdnode/common';
import { loadClientTls } from '@tdnode/rpc';
import { JobError } from '../job-error.ts';
import type { Connection, TransportName } from '../job.ts';
import type { Terminal } from '../report/terminal.ts';
import type { Transport } from './transport.ts';
import { RestTransport } from './rest-transport.ts';
import { RpcTransport } from './rpc-transport.ts';

/** The RPC and REST transports to one cluster. */
export interface Transports {
  /** The serverPort addresses of the reachable dnodes. */
  readonly endPoints: readonly string[];
  get(via: TransportName): Transport;
  /**
   * Streams a query's rows in batches, for results that may not fit in memory. `dnode` selects the
   * dnode to try first.
   */
  batches(sql: string, db: string, dnode: number): AsyncIterable<CollectedRows>;
  close(): Promise<void>;
}

/** Connects and discovers the dnodes, warning about those that are unreachable. */
export async function openTransports(
  connection: Connection,
  terminal: Terminal,
): Promise<Transports> {
  const { host, port, user, password } = connection;
  const client = new SqlClient({
    ...RETRY_EVERYTHING,
    endPoint: `${host}:${port}`,
    user,
    password,
    program: 'taosdemo',
    dialect: 2,
    tls: tlsOf(connection),
    onUnreachable: (endPoint, error) =>
      terminal.warn(`${error.detail ?? `${endPoint} does not answer`}; using the other dnodes`),
  });
  const unreachable = await client.discover();
  for (const endPoint of unreachable) {
    terminal.warn(`dnode ${endPoint} cannot be reached from here, skipping it`);
  }
  const rpc = new RpcTransport(client);
  const rest = new RestTransport(client.endPoints, connection);
  return {
    endPoints: client.endPoints,
    get: (via) => (via === 'rest' ? rest : rpc),
    async *batches(sql, db, dnode) {
      const result = await client.execute(sql, { db, dnodeIndex: dnode });
      if (result.kind !== 'rows') return;
      for await (const batch of result.batches) yield collectRows({ ...result, batches: [batch] });
    },
    async close() {
      await rpc.close();
      await rest.close();
    },
  };
}

/** Returns the TLS settings of taos.cfg, or undefined if there is no such file. */
function tlsOf({ configDir }: Connection) {
  const file = clientConfigPath(configDir);
  if (!existsSync(file)) return undefined;
  const { config } = parseConfig(readFileSync(file), file, readHostDefaults());
  try {
    return loadClientTls(config, (name) => readFileSync(name, 'utf8'));
  } catch (error) {
    throw new JobError(`${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
