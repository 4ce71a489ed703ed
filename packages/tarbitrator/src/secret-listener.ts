import { ErrorCode, TaosError, listenAddress, type Clock, type Logger } from '@tdnode/common';
import { entrust, greet } from '@tdnode/contracts';
import {
  Authenticator,
  SecretRecipient,
  RpcServer,
  fingerprintOf,
  secretContext,
  type ClusterSecret,
  type TlsOptions,
} from '@tdnode/rpc';
import type { ClusterBinding } from './cluster-binding.ts';

/** The dependencies and options of `openSecretListener`. */
export interface SecretListenerOptions {
  readonly secret: ClusterSecret;
  readonly cluster: ClusterBinding;
  readonly endPoint: string;
  readonly listenHost: string;
  readonly port: number;
  readonly version: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  /** Called once the secret is stored and its sender has, or is about to get, the response. */
  readonly onSecretReceived: () => void;
}

/**
 * Listens on the port of an arbitrator that has no secret yet. It accepts the secret of the first
 * cluster that connects, and is bound to that cluster from then on. The `arbitrator` parameter in
 * the dnodes' taos.cfg is what authorizes them to send it.
 */
export async function openSecretListener(
  options: SecretListenerOptions,
): Promise<{ readonly port: number; close(): Promise<void> }> {
  const {
    secret,
    cluster,
    endPoint,
    port,
    version,
    clock,
    logger,
    tls,
    onSecretReceived: onTaken,
  } = options;
  const recipient = new SecretRecipient();
  const fingerprint = fingerprintOf(recipient.publicKey);
  const auth = new Authenticator(secret.rpc, { clusterId: () => '', endPoint }, clock);
  const server = new RpcServer({ auth, clock, logger, tls });
  server.handleUnsigned(greet, async () => {
    return { dnodeId: 0, endPoint, clusterId: '', version, letterBox: recipient.publicKey };
  });
  server.handleUnsigned(entrust, async (sealedSecret) => {
    const text = recipient.open(sealedSecret, secretContext(sealedSecret.clusterId, endPoint));
    const refusal = cluster.refusal(sealedSecret);
    if (refusal !== undefined)
      throw new TaosError(ErrorCode.SYN_MISMATCHED_CLUSTERID, undefined, { detail: refusal });
    secret.store(text);
    logger.info(
      'SYN',
      `received the secret of cluster ${cluster.id}, encrypted for this arbitrator's key ${fingerprint}`,
    );
    setImmediate(onTaken);
  });
  const opened = await server.listen(listenAddress(options.listenHost, port));
  logger.info(
    'SYN',
    `no secret yet: waiting on port ${opened} for a cluster; this arbitrator's key is ${fingerprint}`,
  );
  return { port: opened, close: () => server.close() };
}
