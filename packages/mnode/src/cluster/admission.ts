import { errorMessageOf, type Clock, type Logger } from '@tdnode/common';
import type { DnodeState, JoinResponse, JoinCaller } from '@tdnode/contracts';
import { RateLimitedLog } from '@tdnode/rpc';
import type { Sdb } from '../sdb/sdb.ts';
import { Invitations } from './invitations.ts';
import type { Liveness } from './liveness.ts';

/**
 * Delivers the cluster secret, with which dnodes authenticate each other, to other dnodes. Failures
 * are TaosErrors with a readable detail.
 */
export interface SecretCourier {
  /**
   * Whether the public default secret is still accepted: the built-in, publicly known one that
   * older clusters use.
   */
  readonly isDefault: boolean;
  /** Connects to `fqdn:port` and delivers the cluster secret. */
  sendSecretToDnode(endPoint: string): Promise<void>;
  /**
   * Replaces the public default secret on these dnodes and on this one. Safe to repeat after an
   * interruption at any point.
   */
  renew(endPoints: readonly string[]): Promise<void>;
}

/** The dependencies of an `AdmissionController`. */
export interface AdmissionOptions {
  readonly sdb: Pick<Sdb, 'state'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly liveness: Pick<Liveness, 'isOnline'>;
  /** If undefined, only dnodes that already have the secret can join. */
  readonly courier: SecretCourier | undefined;
}

const PUBLIC = 'this cluster uses the public default secret';

/** Validates an endpoint from an unauthenticated request before it is logged. */
const END_POINT = /^[\w.-]{1,127}:\d{1,5}$/;

/**
 * Handles join requests from dnodes that lack the cluster secret, on the mnode leader. It explains
 * a refusal, or delivers the secret to an endpoint that an administrator has created. It connects
 * to that endpoint itself, so a requester gains nothing by claiming another dnode's name.
 */
export class AdmissionController {
  readonly #options: AdmissionOptions;
  readonly #invitations = new Invitations();
  readonly #log: RateLimitedLog;
  /** Dnodes with a delivery in progress. */
  readonly #sendingTo = new Set<number>();
  /** The error of the last failed delivery to each dnode. */
  readonly #failures = new Map<number, string>();
  #secretRenewal: Promise<void> | undefined;
  /** Whether this leader has seen `SecretCourier.renew` complete on all dnodes that have joined. */
  #isSecretRenewed = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.#log = new RateLimitedLog(options.logger, 'MND', options.clock);
  }

  /** Handles a join request from a dnode without the secret. */
  handleJoinRequest({ endPoint }: JoinCaller): JoinResponse {
    const { sdb, clock, liveness } = this.#options;
    const { clusterId } = sdb.state;
    if (!END_POINT.test(endPoint)) return { clusterId, detail: 'invalid dnode end point' };
    const { dnode, ...refused } = this.#invitations.checkJoinRequest(sdb.state, endPoint, {
      now: clock.now(),
      isOnline: (id) => liveness.isOnline(id),
    });
    if (dnode === undefined) {
      const { refusal } = refused as { readonly refusal: string };
      this.#log.warn('refused', `${endPoint} is not admitted: ${refusal}`);
      return { clusterId, detail: refusal };
    }
    void this.#sendSecret(dnode);
    const failure = this.#failures.get(dnode.id);
    if (failure !== undefined) return { clusterId, detail: failure };
    return { clusterId, detail: `it is dnode ${dnode.id} and is being contacted` };
  }

  /**
   * Handles `create dnode` for an existing dnode. Returns whether it needed a new invitation, which
   * is the permission to receive the secret.
   */
  renewInvitation(dnode: DnodeState): boolean {
    return this.#invitations.renew(dnode, this.#options.clock.now());
  }

  /**
   * Lets a dnode that has already joined receive the secret again, at the endpoint that
   * `alter dnode … endpoint` has given it.
   */
  invite(dnodeId: number): void {
    this.#invitations.invite(dnodeId, this.#options.clock.now());
  }

  /** Called when a dnode reports, which proves that it has the secret. Ends its invitation. */
  joined(dnodeId: number): void {
    this.#invitations.joined(dnodeId);
  }

  /**
   * Called when this mnode becomes the leader. Makes `tick` repeat the replacement of the default
   * secret, because the previous leader may have stopped halfway.
   */
  begin(): void {
    this.#isSecretRenewed = false;
  }

  /** Replaces the public default secret as soon as all dnodes that have joined are online. */
  tick(): void {
    const { courier, sdb, liveness } = this.#options;
    if (courier === undefined || this.#isSecretRenewed || this.#secretRenewal !== undefined) return;
    const members = [...sdb.state.dnodes.values()].filter(({ hasJoined }) => hasJoined);
    const missing = members.find(({ id }) => !liveness.isOnline(id));
    if (missing !== undefined) {
      const name = `dnode ${missing.id} (${missing.endPoint})`;
      if (courier.isDefault)
        this.#log.warn('public', `${PUBLIC}; it is replaced when ${name} is online too`);
      return;
    }
    this.#secretRenewal = courier
      .renew(members.map(({ endPoint }) => endPoint))
      .then(() => void (this.#isSecretRenewed = true))
      .catch((error: unknown) =>
        this.#log.warn(
          'renew',
          `it is not known yet whether all dnodes have the cluster's newest secret: ${errorMessageOf(error)}`,
        ),
      )
      .finally(() => (this.#secretRenewal = undefined));
  }

  async #sendSecret({ id, endPoint }: DnodeState): Promise<void> {
    const { courier } = this.#options;
    if (courier === undefined || this.#sendingTo.has(id)) return;
    this.#sendingTo.add(id);
    try {
      await courier.sendSecretToDnode(endPoint);
      this.#failures.delete(id);
    } catch (error) {
      const failure = `cannot send the cluster secret to ${endPoint}: ${errorMessageOf(error)}`;
      this.#failures.set(id, failure);
      this.#log.warn(endPoint, failure);
    } finally {
      this.#sendingTo.delete(id);
    }
  }
}
