/**
 * The port of an arbitrator that has no secret yet. It takes one from the first cluster that dials it, and is that cluster's from
 * then on: `arbitrator` in the taos.cfg of the dnodes is the permission.
 */
import { ErrorCode, TaosError, type Clock, type Logger } from '@tdnode/common';
import { entrust, greet } from '@tdnode/contracts';
import {
  Authenticator,
  LetterBox,
  RpcServer,
  fingerprintOf,
  letterPurpose,
  type ClusterSecret,
  type TlsOptions,
} from '@tdnode/rpc';
import type { OwnCluster } from './own-cluster.ts';

/** What the door stands on. */
export interface WaitingDoorOptions {
  readonly secret: ClusterSecret;
  readonly cluster: OwnCluster;
  readonly endPoint: string;
  readonly port: number;
  readonly version: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  /** The secret is on disk, and its sender has the answer or soon will. */
  readonly onTaken: () => void;
}

/** Opens the port; see the head of this file. */
export async function openWaitingDoor(
  options: WaitingDoorOptions,
): Promise<{ readonly port: number; close(): Promise<void> }> {
  const { secret, cluster, endPoint, port, version, clock, logger, tls, onTaken } = options;
  const box = new LetterBox();
  const print = fingerprintOf(box.address);
  const auth = new Authenticator(secret.rpc, { clusterId: () => '', endPoint }, clock);
  const server = new RpcServer({ auth, clock, logger, tls });
  server.handleUnsigned(greet, async () => {
    return { dnodeId: 0, endPoint, clusterId: '', version, letterBox: box.address };
  });
  server.handleUnsigned(entrust, async (letter) => {
    const text = box.open(letter, letterPurpose(letter.clusterId, endPoint));
    const refusal = cluster.refusal(letter);
    if (refusal !== undefined)
      throw new TaosError(ErrorCode.SYN_MISMATCHED_CLUSTERID, undefined, { detail: refusal });
    secret.take(text);
    logger.info(
      'SYN',
      `received the secret of cluster ${cluster.id}, encrypted for this arbitrator's key ${print}`,
    );
    setImmediate(onTaken);
  });
  const opened = await server.listen({ port });
  logger.info(
    'SYN',
    `no secret yet: waiting on port ${opened} for a cluster; this arbitrator's key is ${print}`,
  );
  return { port: opened, close: () => server.close() };
}
