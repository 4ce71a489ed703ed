import type { DnodeState } from '@tdnode/contracts';
import type { SdbState } from '../sdb/state.ts';
import { unknownDnodeMessage } from './liveness.ts';

/** How long `create dnode` permits a dnode to join. */
export const INVITATION_MS = 24 * 3600 * 1000;

/** Whether an end point may be given the secret, or why not. */
export type Admission =
  | { readonly dnode: DnodeState }
  | { readonly dnode?: undefined; readonly refusal: string };

/**
 * Decides which endpoints may be given the cluster secret: those named by `create dnode`, for one
 * day or until they join. That permission is an invitation. A member (a dnode that has joined) that
 * lost its disk must be created again. A join request grants nothing by itself; it only prompts the
 * leader to contact an endpoint that an administrator entered. Times are passed as arguments.
 */
export class Invitations {
  /** Time of the last join request of each member that has lost the secret, by dnode id. */
  readonly #requestedAt = new Map<number, number>();
  /** When each member was invited again, by dnode id. */
  readonly #reinvitedAt = new Map<number, number>();

  /**
   * Checks a join request, and remembers one from an offline member, so that `renew` can invite it.
   * `now` is in epoch ms, like `DnodeState.created`. A request in the name of an online member must
   * come from another host and is refused.
   */
  checkJoinRequest(
    state: SdbState,
    endPoint: string,
    { now, isOnline }: { readonly now: number; readonly isOnline: (dnodeId: number) => boolean },
  ): Admission {
    const dnode = [...state.dnodes.values()].find((one) => one.endPoint === endPoint.toLowerCase());
    if (dnode === undefined || dnode.isDropping) return { refusal: unknownDnodeMessage(endPoint) };
    const { id, hasJoined, created } = dnode;
    if (hasJoined && isOnline(id)) return { refusal: `dnode ${id} of that name is online` };
    if (hasJoined) this.#requestedAt.set(id, now);
    const invited = hasJoined ? (this.#reinvitedAt.get(id) ?? -Infinity) : created;
    if (now - invited < INVITATION_MS) return { dnode };
    const why = hasJoined
      ? `it is dnode ${id} of this cluster and has lost the cluster's secret with its dataDir`
      : 'it was created more than a day ago';
    return { refusal: `${why}: run create dnode '${endPoint}' again` };
  }

  /**
   * Handles `create dnode` for an existing dnode, and returns whether the dnode needed a new
   * invitation. A member needs one if it has sent a join request within the last day, and is
   * invited here. For a dnode that has never joined, the caller renews an expired invitation by
   * resetting `created`.
   */
  renew({ id, hasJoined, created }: DnodeState, now: number): boolean {
    if (!hasJoined) return now - created >= INVITATION_MS;
    if (now - (this.#requestedAt.get(id) ?? -Infinity) >= INVITATION_MS) return false;
    this.invite(id, now);
    return true;
  }

  /** Invites a member again, for example under its new endpoint. */
  invite(dnodeId: number, now: number): void {
    this.#reinvitedAt.set(dnodeId, now);
  }

  /** Consumes the invitation of a dnode that has joined. */
  joined(dnodeId: number): void {
    this.#reinvitedAt.delete(dnodeId);
    this.#requestedAt.delete(dnodeId);
  }
}
