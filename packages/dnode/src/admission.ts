import { ErrorCode, TaosError, sentenceOf, type Clock, type Logger } from '@tdnode/common';
import {
  entrust,
  greet,
  ping,
  renewSecret,
  type Entrusting,
  type GreetAnswer,
  type PingAnswer,
  type Renewal,
} from '@tdnode/contracts';
import {
  Authenticator,
  LetterBox,
  RpcClient,
  SECRET_STAGES,
  deriveClusterKeys,
  fingerprintOf,
  letterPurpose,
  sealLetter,
  type ClusterSecret,
  type SecretStage,
  type TlsOptions,
} from '@tdnode/rpc';

/** Dependencies of `Admission`. */
export interface AdmissionOptions {
  readonly secret: ClusterSecret;
  /** This dnode's `fqdn:port`. */
  readonly endPoint: string;
  readonly version: string;
  readonly clusterId: () => string;
  readonly dnodeId: () => number;
  readonly client: RpcClient;
  /** firstEp and secondEp from taos.cfg, excluding this dnode. */
  readonly doors: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  /** Called after this dnode has received and stored the secret. */
  readonly onTaken: () => void;
}

/**
 * Distributes the cluster secret (docs/protocol/joining.md). It implements both ends: the joining
 * dnode that receives the secret, and the mnode leader that sends it. Both log the fingerprint of
 * the key that the secret was sealed for.
 *
 * Invariants: the secret is sent only to an address that this process dialled, never in a response.
 * A joining dnode accepts a secret only if one of its seed nodes knows it too; otherwise any host
 * could pull it into a foreign cluster.
 */
export class Admission {
  readonly #options: AdmissionOptions;
  /** Created on first use, since most dnodes already have a secret. */
  #box: LetterBox | undefined;
  #isTaking = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  /**
   * Describes this dnode, also to unauthenticated callers. The public key is included only while
   * the secret is missing or public.
   */
  greet(): GreetAnswer {
    const { endPoint, clusterId, dnodeId, version, secret } = this.#options;
    const wants = secret.isMissing || secret.isPublic;
    const letterBox = wants ? this.#letterBox().address : '';
    return { endPoint, clusterId: clusterId(), dnodeId: dnodeId(), version, letterBox };
  }

  /**
   * Returns the identity of the dnode at an endpoint. The unsigned response is used for a dnode
   * that waits for a secret or belongs to another cluster; any other must prove that it knows the
   * secret.
   */
  async askWho(asked: string): Promise<PingAnswer> {
    const who = await this.#ask(asked);
    const isForeign = who.clusterId !== '' && who.clusterId !== this.#options.clusterId();
    const isStranger = who.letterBox !== '' || isForeign;
    return isStranger ? who : this.#options.client.call(asked, ping, undefined);
  }

  /**
   * Decrypts and stores the secret. Rejects with TaosError if this dnode is not waiting for one, or
   * if no seed node knows it.
   */
  async take({ endPoint: from, clusterId, ...letter }: Entrusting): Promise<void> {
    const { secret, endPoint, logger, onTaken } = this.#options;
    if (!secret.isMissing || this.#isTaking)
      throw refusal(`${endPoint} is not waiting for a secret`);
    this.#isTaking = true;
    try {
      const box = this.#letterBox();
      const text = box.open(letter, letterPurpose(clusterId, endPoint));
      await this.#confirm(text);
      secret.take(text);
      const print = fingerprintOf(box.address);
      logger.info(
        'DND',
        `received the secret of cluster ${clusterId} from ${printable(from)}, encrypted for this dnode's key ${print}`,
      );
    } finally {
      this.#isTaking = false;
    }
    onTaken();
  }

  get isPublic(): boolean {
    return this.#options.secret.isPublic;
  }

  /**
   * Replaces the public secret here and on `members`, in stages such that dnodes in adjacent stages
   * can still communicate. This dnode drops the public secret last, so that it knows to resume an
   * interrupted renewal.
   */
  async renew(members: readonly string[]): Promise<void> {
    const { secret, logger } = this.#options;
    if (secret.isPreset) return;
    const wasPublic = secret.isPublic;
    const text = secret.replacement();
    for (const stage of SECRET_STAGES) {
      if (stage !== 'only') secret.take(text, stage);
      for (const to of members) await this.#renewAt(to, text, stage);
    }
    secret.take(text, 'only');
    if (wasPublic)
      logger.info('DND', `cluster ${this.#options.clusterId()} now has its own secret`);
  }

  async #renewAt(to: string, text: string, stage: SecretStage): Promise<void> {
    const { client, endPoint } = this.#options;
    if (to.toLowerCase() === endPoint.toLowerCase()) return;
    const clusterId = this.#options.clusterId();
    // Use the signed `ping`: with the unsigned `greet`, an impostor at a member's address could
    // obtain the secret of a cluster that has long had its own.
    const { letterBox } = await client.call(to, ping, undefined);
    if (letterBox === '') return; // already in the last stage
    const letter = sealLetter(text, letterBox, letterPurpose(clusterId, to));
    await client.call(to, renewSecret, { endPoint, clusterId, ...letter, stage });
  }

  /** Stores one stage of the secret that replaces the public one. */
  renewed({ clusterId, stage, ...letter }: Renewal): void {
    const { secret, endPoint } = this.#options;
    if (!secret.isPublic) throw refusal(`${endPoint} already has a secret`);
    secret.take(this.#letterBox().open(letter, letterPurpose(clusterId, endPoint)), stage);
  }

  /** Dials a dnode that was added by `create dnode` and sends it the secret. */
  async entrust(to: string): Promise<void> {
    const there = await this.#ask(to);
    if (there.endPoint.toLowerCase() !== to.toLowerCase())
      throw refusal(`${to} resolves to a dnode that calls itself ${there.endPoint}`);
    if (there.letterBox === '') throw refusal(`${to} already has a different secret`);
    await this.#bring(to, there);
  }

  /**
   * Sends the secret to the configured arbitrator if it is waiting for one. The name that the
   * arbitrator reports is not checked.
   */
  async entrustArbitrator(to: string): Promise<void> {
    const there = await this.#ask(to);
    if (there.letterBox !== '') await this.#bring(to, there);
  }

  #ask(to: string): Promise<GreetAnswer> {
    const { client, endPoint, clusterId } = this.#options;
    return client.call(to, greet, { endPoint, clusterId: clusterId() });
  }

  async #bring(to: string, there: GreetAnswer): Promise<void> {
    const { client, secret, endPoint, logger } = this.#options;
    const clusterId = this.#options.clusterId();
    // A configured secret disables trust on first use.
    if (secret.isPreset)
      throw refusal(
        `this cluster's secret is configured in taos.cfg: set clusterSecret on ${to} too`,
      );
    const text = secret.forMembers;
    if (text === undefined)
      throw refusal('this cluster has no secret of its own until all its dnodes have been online');
    const letter = sealLetter(text, there.letterBox, letterPurpose(clusterId, there.endPoint));
    await client.call(to, entrust, { endPoint, clusterId, ...letter });
    const print = fingerprintOf(there.letterBox);
    logger.info('DND', `${to} received the cluster secret, encrypted for its key ${print}`);
  }

  #letterBox(): LetterBox {
    if (this.#box === undefined) {
      this.#box = new LetterBox();
      const print = fingerprintOf(this.#box.address);
      this.#options.logger.info(
        'DND',
        `this dnode is waiting for a cluster secret; its key is ${print}`,
      );
    }
    return this.#box;
  }

  /** Verifies a received secret by pinging the seed nodes with it; throws if none accepts it. */
  async #confirm(text: string): Promise<void> {
    const { endPoint, clock, tls, doors } = this.#options;
    const { rpc } = deriveClusterKeys(text);
    const auth = new Authenticator(() => [rpc], { clusterId: () => '', endPoint }, clock);
    const client = new RpcClient({ auth, clock, tls });
    let last = 'taos.cfg names no other dnode';
    try {
      for (const door of doors) {
        try {
          await client.call(door, ping, undefined);
          return;
        } catch (error) {
          last = sentenceOf(error);
        }
      }
    } finally {
      await client.close();
    }
    throw refusal(`no seed node in its taos.cfg (${doors.join(', ')}) has that secret: ${last}`);
  }
}

function printable(word: string): string {
  return word.replaceAll(/[^\w.:-]/g, '?');
}

function refusal(detail: string): TaosError {
  return new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, { detail });
}
