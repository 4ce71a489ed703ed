/**
 * The mnode's master at the door of its cluster: hears who knocks without the secret, says why he is not in, and brings the secret to
 * the names that an administrator created. It dials the name itself: who knocks gets nothing by claiming to be somebody.
 */
import { sentenceOf, type Clock, type Logger } from '@tdnode/common';
import type { DnodeState, KnockAnswer, Stranger } from '@tdnode/contracts';
import { RareLog } from '@tdnode/rpc';
import type { Sdb } from '../sdb/sdb.ts';
import { Invitations } from './invitations.ts';
import type { Liveness } from './liveness.ts';

/** Brings secrets to other dnodes; what fails is a TaosError whose detail is a sentence. */
export interface SecretCourier {
  /** Whether everybody who knows the public secret of older clusters is still believed. */
  readonly isPublic: boolean;
  /** Dials `fqdn:port` and hands the secret of this cluster over. */
  entrust(endPoint: string): Promise<void>;
  /** Replaces the public secret on these dnodes and on this one; may be repeated from any point. */
  renew(endPoints: readonly string[]): Promise<void>;
}

/** What a doorkeeper stands on. */
export interface DoorkeeperOptions {
  readonly sdb: Pick<Sdb, 'state'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly liveness: Pick<Liveness, 'isOnline'>;
  /** Undefined: nobody gets in without the secret. */
  readonly courier: SecretCourier | undefined;
}

const PUBLIC = 'this cluster uses the public default secret';

/** A name that an end point can have: strangers' words go into the log. */
const END_POINT = /^[\w.-]{1,127}:\d{1,5}$/;

/** See the head of this file. */
export class Doorkeeper {
  readonly #options: DoorkeeperOptions;
  readonly #invitations = new Invitations();
  readonly #log: RareLog;
  /** Dnodes that are being dialled. */
  readonly #dialled = new Set<number>();
  /** Why dnodes did not get the secret when they were dialled last. */
  readonly #failures = new Map<number, string>();
  #renewing: Promise<void> | undefined;
  /** Whether all members have come to the last stage, as far as this master has seen. */
  #isRenewed = false;

  constructor(options: DoorkeeperOptions) {
    this.#options = options;
    this.#log = new RareLog(options.logger, 'MND', options.clock);
  }

  /** Somebody without the secret wants to come in. */
  knock({ endPoint }: Stranger): KnockAnswer {
    const { sdb, clock, liveness } = this.#options;
    const { clusterId } = sdb.state;
    if (!END_POINT.test(endPoint)) return { clusterId, detail: 'invalid dnode end point' };
    const { dnode, ...refused } = this.#invitations.judge(sdb.state, endPoint, {
      now: clock.now(),
      isOnline: (id) => liveness.isOnline(id),
    });
    if (dnode === undefined) {
      const { refusal } = refused as { readonly refusal: string };
      this.#log.warn('refused', `${endPoint} is not admitted: ${refusal}`);
      return { clusterId, detail: refusal };
    }
    void this.#dial(dnode);
    const failure = this.#failures.get(dnode.id);
    if (failure !== undefined) return { clusterId, detail: failure };
    return { clusterId, detail: `it is dnode ${dnode.id} and is being contacted` };
  }

  /** `create dnode` names one that is there already; false: it needs no permission. */
  renew(dnode: DnodeState): boolean {
    return this.#invitations.renew(dnode, this.#options.clock.now());
  }

  /** `alter dnode … endpoint` names the host that takes a member's place. */
  invite(dnodeId: number): void {
    this.#invitations.invite(dnodeId, this.#options.clock.now());
  }

  /** A dnode reports: it has the secret. */
  joined(dnodeId: number): void {
    this.#invitations.joined(dnodeId);
  }

  /** This mnode became master: the one before may have stopped in the middle of a renewal. */
  begin(): void {
    this.#isRenewed = false;
  }

  /** Time passed: a cluster that still runs on the public secret replaces it as soon as all its dnodes are there. */
  tick(): void {
    const { courier, sdb, liveness } = this.#options;
    if (courier === undefined || this.#isRenewed || this.#renewing !== undefined) return;
    const members = [...sdb.state.dnodes.values()].filter(({ hasJoined }) => hasJoined);
    const missing = members.find(({ id }) => !liveness.isOnline(id));
    if (missing !== undefined) {
      const who = `dnode ${missing.id} (${missing.endPoint})`;
      if (courier.isPublic)
        this.#log.warn('public', `${PUBLIC}; it is replaced when ${who} is online too`);
      return;
    }
    this.#renewing = courier
      .renew(members.map(({ endPoint }) => endPoint))
      .then(() => void (this.#isRenewed = true))
      .catch((error: unknown) =>
        this.#log.warn(
          'renew',
          `it is not known yet whether all dnodes have the cluster's newest secret: ${sentenceOf(error)}`,
        ),
      )
      .finally(() => (this.#renewing = undefined));
  }

  async #dial({ id, endPoint }: DnodeState): Promise<void> {
    const { courier } = this.#options;
    if (courier === undefined || this.#dialled.has(id)) return;
    this.#dialled.add(id);
    try {
      await courier.entrust(endPoint);
      this.#failures.delete(id);
    } catch (error) {
      const failure = `cannot send the cluster secret to ${endPoint}: ${sentenceOf(error)}`;
      this.#failures.set(id, failure);
      this.#log.warn(endPoint, failure);
    } finally {
      this.#dialled.delete(id);
    }
  }
}
