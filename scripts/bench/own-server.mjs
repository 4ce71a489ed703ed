// The servers that a benchmark starts itself. They and their folders go when it ends, if not before.
import { readFileSync, readdirSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { PortOffset, ownProgram, startCluster } from '@tdnode/launch';
import { connect } from 'tdnode';
import { Server } from './server.mjs';

export const DB = 'bench';

const clusters = [];

/** A dnode of `startCluster` under measurement. */
class OwnServer extends Server {
  #connection;

  constructor(dnode, postgresUrl) {
    super(`taos=${dnode.url}`, { db: DB });
    this.dnode = dnode;
    this.postgresUrl = postgresUrl;
    this.port = Number(new URL(dnode.url).port) - PortOffset.rest;
  }

  /** Rows by column name, for statements that are not measured. */
  async query(sql) {
    this.#connection ??= connect(`http://${this.dnode.endpoint}`, { database: DB, dialect: 3 });
    return (await this.#connection).query(sql);
  }

  /** The id of each vgroup's leading dnode. Throws unless each has three replicas in service. */
  async leaders() {
    return (await this.query('show vgroups')).map((vgroup) => {
      const inRole = (role) => [1, 2, 3].filter((i) => vgroup[`v${i}_status`] === role);
      const [leader] = inRole('master');
      if (leader === undefined || inRole('slave').length < 2)
        throw new Error(`a vgroup is not whole: ${JSON.stringify(vgroup)}`);
      return vgroup[`v${leader}_dnode`];
    });
  }

  async killAndRestart() {
    await this.dnode.stop('SIGKILL');
    await this.dnode.start();
    this.pid = this.dnode.pid;
  }
}

/** The `taosd` of the build in a folder. */
export const programIn = (root) => path.join(root, 'packages/taosd/bin/taosd');

/**
 * Starts a cluster and returns its dnodes. With `port` 0 they take free ports. Otherwise that is the
 * serverPort of the first running server, and each further one adds 100.
 */
export async function startServers(
  dnodes,
  { port, program = ownProgram(), settings, hasPostgres, env },
) {
  const running = clusters.flatMap((cluster) => cluster.dnodes).length;
  const cluster = await startCluster({
    dnodes,
    program: realpathSync(program),
    env,
    settings: {
      monitor: 0,
      ...(!hasPostgres && { postgresPort: 0 }),
      ...(port !== 0 && { serverPort: port + 100 * running }),
      ...settings,
    },
  });
  clusters.push(cluster);
  return cluster.dnodes.map((dnode) => new OwnServer(dnode, cluster.postgresUrl));
}

/** Adds dnodes to the cluster that was started last, until it has `count`. Returns the new ones. */
export async function growServers(count) {
  const cluster = clusters.at(-1);
  const added = await cluster.growTo(count);
  return added.map((dnode) => new OwnServer(dnode, cluster.postgresUrl));
}

export async function startServer(options) {
  const [server] = await startServers(1, options);
  return server;
}

/** Stops all servers, so that they do not disturb the next measurement. */
export async function stopServers() {
  for (const cluster of clusters.splice(0)) await cluster.stop();
}

/** The CPU time of the live threads of some servers. `Server.cpuMs` counts in steps of 10 ms. */
export function cpuMs(servers) {
  let ns = 0;
  for (const { pid } of servers) {
    const tasks = `/proc/${pid}/task`;
    for (const task of readdirSync(tasks))
      ns += Number.parseInt(readFileSync(`${tasks}/${task}/schedstat`, 'latin1'), 10);
  }
  return ns / 1e6;
}
