import type { Clock, Logger } from '@tdnode/common';
import type { JoinCaller } from '@tdnode/contracts';
import type { LoneCluster } from '@tdnode/mnode';
import { RateLimitedLog } from '@tdnode/rpc';
import { printable } from '../state/own-end-point.ts';

/** Three of the intervals at which an mnode leader probes a dnode that does not report. */
const CLAIM_MS = 15_000;

/** Dependencies of `ForeignContacts`. */
export interface ForeignContactOptions {
  readonly clusterId: () => string;
  /** Undefined if this dnode's cluster has other dnodes. */
  readonly lone: () => LoneCluster | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Handles greetings from another cluster, which lists this dnode's endpoint as one of its own. A
 * greeting is not authenticated, so it changes nothing in a cluster that is in use. A lone dnode
 * without user data has probably founded its cluster by mistake. It takes no data while the
 * greetings go on, since that data would be missing in the other cluster.
 */
export class ForeignContacts {
  readonly #options: ForeignContactOptions;
  readonly #log: RateLimitedLog;
  #claim = { reason: '', until: -Infinity };

  constructor(options: ForeignContactOptions) {
    this.#options = options;
    this.#log = new RateLimitedLog(options.logger, 'DND', options.clock);
  }

  /** Why this dnode takes no data now, if so. */
  get claim(): string | undefined {
    const { reason, until } = this.#claim;
    return this.#options.clock.monotonic() < until ? reason : undefined;
  }

  note(caller: JoinCaller): void {
    const own = this.#options.clusterId();
    if (caller.clusterId === '' || own === '' || caller.clusterId === own) return;
    const from = printable(caller.endPoint);
    const contact = `${from} of cluster ${printable(caller.clusterId)} contacted this dnode, which belongs to cluster ${own}`;
    const lone = this.#options.lone();
    if (lone === undefined || lone.userData !== undefined) {
      this.#log.warn(
        'in use',
        `${contact} with ${lone?.userData ?? 'other dnodes'}, and stays there. If create dnode was run on the wrong side, run it here, set firstEp on ${from} to this dnode, and restart that host`,
      );
      return;
    }
    const reason = `${contact} and takes no data meanwhile: to join, set firstEp to ${from} and restart taosd; to stay apart, run drop dnode there`;
    this.#claim = { reason, until: this.#options.clock.monotonic() + CLAIM_MS };
    this.#log.warn('unused', reason);
  }
}
