import { ErrorCode, TaosError, errorMessageOf, type Clock, type Logger } from '@tdnode/common';
import {
  entrust,
  greet,
  ping,
  renewSecret,
  type EntrustRequest,
  type GreetResponse,
  type PingResponse,
  type Renewal,
} from '@tdnode/contracts';
import {
  Authenticator,
  SecretRecipient,
  RpcClient,
  SECRET_STAGES,
  deriveClusterKeys,
  fingerprintOf,
  secretContext,
  sealSecret,
  type ClusterSecret,
  type SecretStage,
  type TlsOptions,
} from '@tdnode/rpc';
import { printable } from '../state/own-end-point.ts';

/** Dependencies of `Admission`. */
export interface AdmissionOptions {
  readonly secret: ClusterSecret;
  /** This dnode's `fqdn:port`. */
  readonly endPoint: string;
  readonly version: string;
  readonly clusterId: () => string;
  readonly dnodeId: () => number;
  readonly client: RpcClient;
  /** See `StartPlan`. */
  readonly seedNodes: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  /** `electionTimeout` of taos.cfg, with which deadlines grow; omitted: its default. */
  readonly electionTimeoutMs?: number | undefined;
  /** Called after this dnode has received and stored the secret. */
  readonly onSecretReceived: () => void;
}

/**
 * Distributes the cluster secret, from which dnodes derive the keys that sign their traffic
 * (docs/internals/protocols/joining.md). This class implements both ends: the joining dnode that
 * receives the secret, and the mnode leader that sends it. The secret travels sealed, that is,
 * encrypted for the recipient's public key, and both ends log that key's fingerprint. Older
 * clusters use a publicly known default secret until `renew` replaces it.
 *
 * Invariants: the secret is sent only to an address that this process dialled, never in a response.
 * A joining dnode accepts a secret only if one of its seed nodes knows it too; otherwise any host
 * could pull the dnode into a foreign cluster.
 */
export class Admission {
  readonly #options: AdmissionOptions;
  /**
   * The key pair for receiving a secret. It is created on first use, since most dnodes already have
   * a secret.
   */
  #cachedRecipient: SecretRecipient | undefined;
  #isReceiving = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  /**
   * Describes this dnode, also to unauthenticated callers. While its cluster secret is missing or
   * the built-in default, `letterBox` is the public key to which a new secret can be sealed;
   * otherwise it is empty.
   */
  greet(): GreetResponse {
    const { endPoint, clusterId, dnodeId, version, secret } = this.#options;
    const needsSecret = secret.isMissing || secret.isDefault;
    const letterBox = needsSecret ? this.#recipient().publicKey : '';
    return { endPoint, clusterId: clusterId(), dnodeId: dnodeId(), version, letterBox };
  }

  /**
   * Returns the identity of the dnode at an endpoint. If that dnode's secret is missing or the
   * default, or it belongs to another cluster, its unsigned response to `greet` is accepted. Any
   * other dnode must prove, by answering a signed `ping`, that it knows this cluster's secret.
   */
  async identify(peerEndPoint: string): Promise<PingResponse> {
    const greeting = await this.#greetPeer(peerEndPoint);
    const isForeign = greeting.clusterId !== '' && greeting.clusterId !== this.#options.clusterId();
    const isOutsider = greeting.letterBox !== '' || isForeign;
    return isOutsider ? greeting : this.#options.client.call(peerEndPoint, ping, undefined);
  }

  /**
   * Decrypts and stores the secret. Rejects with TaosError if this dnode is not waiting for one, or
   * if no seed node knows it.
   */
  async receiveSecret({
    endPoint: from,
    clusterId,
    ...sealedSecret
  }: EntrustRequest): Promise<void> {
    const { secret, endPoint, logger, onSecretReceived } = this.#options;
    if (!secret.isMissing || this.#isReceiving)
      throw refusal(`${endPoint} is not waiting for a secret`);
    this.#isReceiving = true;
    try {
      const recipient = this.#recipient();
      const text = recipient.open(sealedSecret, secretContext(clusterId, endPoint));
      await this.#verifyWithSeedNodes(text);
      secret.store(text);
      const fingerprint = fingerprintOf(recipient.publicKey);
      logger.info(
        'DND',
        `received the secret of cluster ${clusterId} from ${printable(from)}, encrypted for this dnode's key ${fingerprint}`,
      );
    } finally {
      this.#isReceiving = false;
    }
    onSecretReceived();
  }

  get isDefault(): boolean {
    return this.#options.secret.isDefault;
  }

  /**
   * Replaces the default secret here and at the endpoints in `members`; does nothing if taos.cfg
   * sets the secret. In stage `offered` the new secret is accepted, in `used` it also signs, and in
   * `only` the default is rejected, so dnodes one stage apart can still communicate. This dnode
   * drops the default last, so that after an interruption `isDefault` shows that the renewal must
   * be resumed.
   */
  async renew(members: readonly string[]): Promise<void> {
    const { secret, logger } = this.#options;
    if (secret.isPreset) return;
    const wasDefault = secret.isDefault;
    const text = secret.replacement();
    for (const stage of SECRET_STAGES) {
      if (stage !== 'only') secret.store(text, stage);
      for (const to of members) await this.#renewAt(to, text, stage);
    }
    secret.store(text, 'only');
    if (wasDefault)
      logger.info('DND', `cluster ${this.#options.clusterId()} now has its own secret`);
  }

  async #renewAt(to: string, text: string, stage: SecretStage): Promise<void> {
    const { client, endPoint } = this.#options;
    if (to.toLowerCase() === endPoint.toLowerCase()) return;
    const clusterId = this.#options.clusterId();
    // Use the signed `ping`. `renew` also runs after the default secret is gone, and an impostor
    // that answered the unsigned `greet` with its own public key would then obtain the real secret.
    const { letterBox } = await client.call(to, ping, undefined);
    if (letterBox === '') return; // already in the last stage
    const sealedSecret = sealSecret(text, letterBox, secretContext(clusterId, to));
    await client.call(to, renewSecret, { endPoint, clusterId, ...sealedSecret, stage });
  }

  /**
   * Stores the secret that replaces the default, at the given stage. Throws TaosError unless this
   * dnode still accepts the default.
   */
  receiveRenewal({ clusterId, stage, ...sealedSecret }: Renewal): void {
    const { secret, endPoint } = this.#options;
    if (!secret.isDefault) throw refusal(`${endPoint} already has a secret`);
    secret.store(this.#recipient().open(sealedSecret, secretContext(clusterId, endPoint)), stage);
  }

  /** Dials a dnode that was added by `create dnode` and sends it the secret. */
  async sendSecretToDnode(to: string): Promise<void> {
    const peer = await this.#greetPeer(to);
    if (peer.endPoint.toLowerCase() !== to.toLowerCase())
      throw refusal(`${to} resolves to a dnode that calls itself ${peer.endPoint}`);
    if (peer.letterBox === '') throw refusal(`${to} already has a different secret`);
    await this.#sendSecret(to, peer);
  }

  /**
   * Sends the secret to the configured arbitrator if it is waiting for one. Unlike a dnode, the
   * arbitrator need not report `to` as its own endpoint.
   */
  async sendSecretToArbitrator(to: string): Promise<void> {
    const peer = await this.#greetPeer(to);
    if (peer.letterBox !== '') await this.#sendSecret(to, peer);
  }

  #greetPeer(to: string): Promise<GreetResponse> {
    const { client, endPoint, clusterId } = this.#options;
    return client.call(to, greet, { endPoint, clusterId: clusterId() });
  }

  async #sendSecret(to: string, peer: GreetResponse): Promise<void> {
    const { client, secret, endPoint, logger } = this.#options;
    const clusterId = this.#options.clusterId();
    // Sending the secret trusts the host that answers at `to`. Setting the secret in taos.cfg opts
    // out of that trust.
    if (secret.isPreset)
      throw refusal(
        `this cluster's secret is configured in taos.cfg: set clusterSecret on ${to} too`,
      );
    const text = secret.ownSecret;
    if (text === undefined)
      throw refusal('this cluster has no secret of its own until all its dnodes have been online');
    const sealedSecret = sealSecret(text, peer.letterBox, secretContext(clusterId, peer.endPoint));
    await client.call(to, entrust, { endPoint, clusterId, ...sealedSecret });
    const fingerprint = fingerprintOf(peer.letterBox);
    logger.info('DND', `${to} received the cluster secret, encrypted for its key ${fingerprint}`);
  }

  #recipient(): SecretRecipient {
    if (this.#cachedRecipient === undefined) {
      this.#cachedRecipient = new SecretRecipient();
      const fingerprint = fingerprintOf(this.#cachedRecipient.publicKey);
      this.#options.logger.info(
        'DND',
        `this dnode is waiting for a cluster secret; its key is ${fingerprint}`,
      );
    }
    return this.#cachedRecipient;
  }

  /** Verifies a received secret by pinging the seed nodes with it; throws if none accepts it. */
  async #verifyWithSeedNodes(text: string): Promise<void> {
    const { endPoint, clock, tls, seedNodes, electionTimeoutMs } = this.#options;
    const { rpc } = deriveClusterKeys(text);
    const auth = new Authenticator(() => [rpc], { clusterId: () => '', endPoint }, clock);
    const client = new RpcClient({ auth, clock, tls, electionTimeoutMs });
    let last = 'taos.cfg names no other dnode';
    try {
      for (const seedNode of seedNodes) {
        try {
          await client.call(seedNode, ping, undefined);
          return;
        } catch (error) {
          last = errorMessageOf(error);
        }
      }
    } finally {
      await client.close();
    }
    throw refusal(
      `no seed node in its taos.cfg (${seedNodes.join(', ')}) has that secret: ${last}`,
    );
  }
}

function refusal(detail: string): TaosError {
  return new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, { detail });
}
