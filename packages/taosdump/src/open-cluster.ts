import * as fs from 'node:fs';
import { clientConfigPath } from '@tdnode/cli';
import { RETRY_EVERYTHING, SqlClient } from '@tdnode/client';
import { parseConfig, readHostDefaults } from '@tdnode/common';
import { loadClientTls, type ClientTls } from '@tdnode/rpc';
import type { Connection } from './arguments.ts';
import { DumpError } from './dump-error.ts';

/** Connects to a cluster and discovers its dnodes. Calls `warn` for each that is unreachable. */
export async function openCluster(
  connection: Connection,
  warn: (line: string) => void,
): Promise<SqlClient> {
  const { host, port, user, password } = connection;
  const client = new SqlClient({
    ...RETRY_EVERYTHING,
    endPoint: `${host}:${port}`,
    user,
    password,
    program: 'taosdump',
    dialect: 2,
    // Expired rows must not fail a dump, which keeps their history as the states of rollups.
    missingHistory: 'warning',
    tls: tlsOf(connection),
    onUnreachable: (endPoint, error) =>
      warn(`${error.detail ?? `${endPoint} does not answer`}; using the other dnodes`),
  });
  for (const endPoint of await client.discover()) {
    warn(`dnode ${endPoint} cannot be reached from here, skipping it`);
  }
  return client;
}

/** Returns the TLS settings of taos.cfg, or undefined if there is no such file. */
function tlsOf({ configDir }: Connection): ClientTls | undefined {
  const file = clientConfigPath(configDir);
  if (!fs.existsSync(file)) return undefined;
  const { config } = parseConfig(fs.readFileSync(file), file, readHostDefaults());
  try {
    return loadClientTls(config, (name) => fs.readFileSync(name, 'utf8'));
  } catch (error) {
    throw new DumpError(`${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
