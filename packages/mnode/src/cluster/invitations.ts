/**
 * Who may come in without the cluster's secret, and so gets it: the host that `create dnode` names, for a day, until it has joined.
 * A member whose disk is lost is named again. Pure: times come as arguments.
 *
 * Nobody is given anything for asking: whoever knocks only reminds the master of a name that an administrator typed.
 */
import type { DnodeState } from '@tdnode/contracts';
import type { SdbState } from '../sdb/state.ts';
import { nobodyCreated } from './liveness.ts';

/** How long `create dnode` is a permission to join. */
export const INVITATION_MS = 24 * 3600 * 1000;

/** Whether an end point may be given the secret, or why not. */
export type Admission =
  | { readonly dnode: DnodeState }
  | { readonly dnode?: undefined; readonly refusal: string };

/** See the head of this file. */
export class Invitations {
  /** Members without a disk that came to the door lately, by id, and when. */
  readonly #knocking = new Map<number, number>();
  /** Members that were created again, by id, and when. */
  readonly #again = new Map<number, number>();

  /**
   * What to do about somebody who asks to be let in. `now`: ms since 1970, as in `DnodeState.created`; `isOnline`: whether a member is
   * there, who then is somebody else.
   */
  judge(
    state: SdbState,
    endPoint: string,
    { now, isOnline }: { readonly now: number; readonly isOnline: (dnodeId: number) => boolean },
  ): Admission {
    const dnode = [...state.dnodes.values()].find((one) => one.endPoint === endPoint.toLowerCase());
    if (dnode === undefined || dnode.isDropping) return { refusal: nobodyCreated(endPoint) };
    const { id, hasJoined, created } = dnode;
    if (hasJoined && isOnline(id)) return { refusal: `dnode ${id} of that name is online` };
    if (hasJoined) this.#knocking.set(id, now);
    const invited = hasJoined ? (this.#again.get(id) ?? -Infinity) : created;
    if (now - invited < INVITATION_MS) return { dnode };
    const why = hasJoined
      ? `it is dnode ${id} of this cluster and has lost the cluster's secret with its dataDir`
      : 'it was created more than a day ago';
    return { refusal: `${why}: run create dnode '${endPoint}' again` };
  }

  /** Whether `create dnode` means something for a dnode that is there already: from now on it may come in once more. */
  renew({ id, hasJoined, created }: DnodeState, now: number): boolean {
    if (!hasJoined) return now - created >= INVITATION_MS;
    if (now - (this.#knocking.get(id) ?? -Infinity) >= INVITATION_MS) return false;
    this.invite(id, now);
    return true;
  }

  /** An administrator gave a member another name: whoever comes under it may come in. */
  invite(dnodeId: number, now: number): void {
    this.#again.set(dnodeId, now);
  }

  /** It is in: the permission is used up. */
  joined(dnodeId: number): void {
    this.#again.delete(dnodeId);
    this.#knocking.delete(dnodeId);
  }
}
