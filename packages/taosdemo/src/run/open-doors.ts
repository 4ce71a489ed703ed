/** Connects to the cluster that a job names, and discovers all its dnodes. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { ClusterClient, answerRows, type AnswerRows } from '@tdnode/client';
import { parseConfig, readHostDefaults, systemClock } from '@tdnode/common';
import { loadClientTls } from '@tdnode/rpc';
import { JobError } from '../job-error.ts';
import type { Connection, Interface } from '../job.ts';
import type { Terminal } from '../report/terminal.ts';
import type { Door } from './door.ts';
import { RestDoor } from './rest-door.ts';
import { RpcDoor } from './rpc-door.ts';
import { pause } from './workers.ts';

/** The RPC and REST transports to one cluster. */
export interface Doors {
  /** The serverPort addresses of the reachable dnodes. */
  readonly endPoints: readonly string[];
  door(via: Interface): Door;
  /**
   * Streams a query's rows in batches, for results that may not fit in memory. `dnode` selects the
   * dnode to try first.
   */
  batches(sql: string, db: string, dnode: number): AsyncIterable<AnswerRows>;
  close(): Promise<void>;
}

const DEFAULT_CONFIG = '/etc/taos';

/** Connects and discovers the dnodes, warning about those that are unreachable. */
export async function openDoors(connection: Connection, terminal: Terminal): Promise<Doors> {
  const { host, port, user, password } = connection;
  const client = new ClusterClient({
    endPoints: [`${host}:${port}`],
    user,
    password,
    program: 'taosdemo',
    dialect: 2,
    tls: tlsOf(connection),
    clock: systemClock,
    pause,
    onSilent: (endPoint, error) =>
      terminal.warn(`${error.detail ?? `${endPoint} does not answer`}; using the other dnodes`),
  });
  const left = await client.discover();
  for (const endPoint of left) {
    terminal.warn(`dnode ${endPoint} cannot be reached from here, skipping it`);
  }
  const rpc = new RpcDoor(client);
  const rest = new RestDoor(client.endPoints, connection);
  return {
    endPoints: client.endPoints,
    door: (via) => (via === 'rest' ? rest : rpc),
    async *batches(sql, db, dnode) {
      const answer = await client.execute(sql, { db, turn: dnode });
      if (answer.kind !== 'rows') return;
      for await (const batch of answer.batches) yield answerRows({ ...answer, batches: [batch] });
    },
    async close() {
      await rpc.close();
      await rest.close();
    },
  };
}

/** Returns the TLS settings of taos.cfg, or undefined if there is no such file. */
function tlsOf({ configDir }: Connection) {
  const place = configDir ?? DEFAULT_CONFIG;
  const isFile = statSync(place, { throwIfNoEntry: false })?.isFile() === true;
  const file = isFile ? place : path.join(place, 'taos.cfg');
  if (!existsSync(file)) return undefined;
  const { config } = parseConfig(readFileSync(file), file, readHostDefaults());
  try {
    return loadClientTls(config, (name) => readFileSync(name, 'utf8'));
  } catch (error) {
    throw new JobError(`${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
