import { silentLogger } from '@tdnode/common';
import { ClusterSecret } from '@tdnode/rpc';
import type { LocalCluster } from '@tdnode/testcluster';
import { MemoryFileSystem, sql } from '@tdnode/testkit';
import { onTestFinished } from 'vitest';
import { startArbitrator } from '../../tarbitrator/src/service.ts';

/** Gives a cluster an arbitrator, which runs in this process until the test ends. */
export async function addArbitrator(cluster: LocalCluster): Promise<void> {
  const fs = new MemoryFileSystem();
  const arbitrator = await startArbitrator({
    fs,
    dataDir: '/votes',
    endPoint: 'localhost:6042',
    listenHost: '127.0.0.1',
    port: 0,
    secret: new ClusterSecret({ fs, file: '/votes/secret.json', preset: '', isMember: false }),
    version: 'test',
    electionTimeoutMs: 1000,
    tls: undefined,
    logger: silentLogger,
    clock: cluster.clock,
  });
  onTestFinished(() => arbitrator.close());
  await cluster.connectTo(arbitrator.port);
  await sql(cluster.first, `alter cluster arbitrator 'localhost:${arbitrator.port}'`);
}
