/**
 * How the cluster's secret gets from one dnode to the next (docs/protocol/joining.md): this end of it for a dnode that waits, and the end of
 * the mnode's master that brings it. Both log the fingerprint of the key that the secret was sealed for.
 *
 * Invariant: the secret goes to a name that this program dialled, never into an answer. Who waits believes only a secret that a
 * dnode of its own taos.cfg knows too: else anybody could put it into a cluster of his.
 */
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

/** What an admission stands on. */
export interface AdmissionOptions {
  readonly secret: ClusterSecret;
  /** This dnode: `fqdn:port`. */
  readonly endPoint: string;
  readonly version: string;
  readonly clusterId: () => string;
  readonly dnodeId: () => number;
  readonly client: RpcClient;
  /** Dnodes of taos.cfg: firstEp and secondEp, without this one. */
  readonly doors: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  /** This dnode has a secret from now on. */
  readonly onTaken: () => void;
}

/** See the head of this file. */
export class Admission {
  readonly #options: AdmissionOptions;
  /** Made when it is asked for first: most dnodes have a secret. */
  #box: LetterBox | undefined;
  #isTaking = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  /** Who this is, for anybody. */
  greet(): GreetAnswer {
    const { endPoint, clusterId, dnodeId, version, secret } = this.#options;
    const wants = secret.isMissing || secret.isPublic;
    const letterBox = wants ? this.#letterBox().address : '';
    return { endPoint, clusterId: clusterId(), dnodeId: dnodeId(), version, letterBox };
  }

  /** Who is there: as anybody hears it and, from one who should know the secret, with a proof. */
  async askWho(asked: string): Promise<PingAnswer> {
    const who = await this.#ask(asked);
    const isForeign = who.clusterId !== '' && who.clusterId !== this.#options.clusterId();
    const isStranger = who.letterBox !== '' || isForeign;
    return isStranger ? who : this.#options.client.call(asked, ping, undefined);
  }

  /** Takes the secret out of a letter; rejects with TaosError where none is wanted, or nobody of taos.cfg knows it. */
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
   * Replaces the public secret, here and on the given dnodes, in stages that dnodes of neighbouring ones understand. This dnode is the
   * last one to forget the old secret: until then it knows that there is something left to do.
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
    // With a proof: who answers `greet` in the place of a member would get the secret of a cluster that has long had one.
    const { letterBox } = await client.call(to, ping, undefined);
    if (letterBox === '') return; // it has come to the last stage
    const letter = sealLetter(text, letterBox, letterPurpose(clusterId, to));
    await client.call(to, renewSecret, { endPoint, clusterId, ...letter, stage });
  }

  /** Takes a secret that replaces the public one. */
  renewed({ clusterId, stage, ...letter }: Renewal): void {
    const { secret, endPoint } = this.#options;
    if (!secret.isPublic) throw refusal(`${endPoint} already has a secret`);
    secret.take(this.#letterBox().open(letter, letterPurpose(clusterId, endPoint)), stage);
  }

  /** Dials a dnode that was created, and hands the secret over. */
  async entrust(to: string): Promise<void> {
    const there = await this.#ask(to);
    if (there.endPoint.toLowerCase() !== to.toLowerCase())
      throw refusal(`${to} resolves to a dnode that calls itself ${there.endPoint}`);
    if (there.letterBox === '') throw refusal(`${to} already has a different secret`);
    await this.#bring(to, there);
  }

  /** Dials the arbitrator of taos.cfg, whatever it calls itself, and hands the secret over if it waits for one. */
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
    // Whoever sets one trusts nobody at first sight.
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

  /** Asks the dnodes of taos.cfg, signed with the new secret. */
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
