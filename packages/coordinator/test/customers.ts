/** A service with two customers, who share the supertable `d.m`. */
import { startCluster, type ClusterOptions } from '@tdnode/testcluster';
import { Login, createUser } from './login.ts';

/** All logins use the last dnode, which has no mnode if there are several. */
export async function openService(options: ClusterOptions = {}) {
  const cluster = await startCluster({
    ...options,
    settings: { numOfMnodes: 1, ...options.settings },
  });
  const dnode = cluster.dnodes.at(-1)!;
  const root = new Login(dnode, 'root');
  await root.run(
    'create database d keep 36500 vgroups 2',
    'create table m (ts timestamp, kw double, note binary(4)) tags (customer binary(8), meter binary(8))',
  );
  const grant = 'all on d.m with customer = current_user()';
  const north = await createUser(dnode, 'north', grant);
  const south = await createUser(dnode, 'south', grant);
  return {
    cluster,
    dnode,
    root,
    north,
    south,
    /** A stop leaves a checkpoint, and a kill the WAL. */
    async restart(how: 'stop' | 'kill'): Promise<void> {
      await cluster.first[how]();
      await cluster.first.start();
    },
  };
}

/** Writes one point for each of some meters, and returns the refusals. */
export function sendMeters(
  login: Login,
  count: number,
  { from = 0, second = 1_700_000_000 } = {},
): Promise<string[]> {
  const lineOf = (i: number) => `m,customer=${login.user},meter=r${from + i} kw=1 ${second}`;
  return login.write(
    'd',
    Array.from({ length: count }, (_, i) => lineOf(i)),
  );
}
