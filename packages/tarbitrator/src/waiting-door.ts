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

/** The dependencies and options of `openSecretListener`. */
export interface WaitingDoorOptions {
  readonly secret: ClusterSecret;
  readonly cluster: OwnCluster;
  readonly endPoint: string;
  readonly port: number;
  readonly version: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  /** Called once the secret is stored and its sender has, or is about to get, the response. */
  readonly onTaken: () => void;
}

/**
 * Listens on the port of an arbitrator that has no secret yet. It accepts the secret of the first
 * cluster that connects, and is bound to that cluster from then on. The `arbitrator` parameter in
 * the dnodes' taos.cfg is what authorizes them to send it.
 */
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
