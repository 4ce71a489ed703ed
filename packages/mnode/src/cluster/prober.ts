import { ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import type { DnodeState, PingResponse } from '@tdnode/contracts';
import { foreignCluster, type Mismatch } from './parameters.ts';

/** Time between two probes of one dnode. */
const PROBE_MS = 5000;

/** Asks `fqdn:port` for its identity. Rejects with a TaosError that has a readable detail. */
export type Ping = (endPoint: string) => Promise<PingResponse>;

/** The result of a probe. Without `mismatch`, the reason in `show dnodes` stays unchanged. */
export interface Finding {
  readonly mismatch?: Mismatch;
  /** Set if the expected dnode is running. */
  readonly isRunning?: true;
  readonly message: string;
}

/**
 * Probes dnodes that do not report, so that the log and `show dnodes` can say why: the name does
 * not resolve, nothing listens there, the secret differs, the name leads to another host, or the
 * dnode has founded its own cluster.
 *
 * Each dnode has at most one probe in flight, and one per `PROBE_MS`. A probe never makes a dnode
 * online.
 */
export class Prober {
  readonly #ping: Ping;
  /** Earliest time of the next probe, by dnode id; Infinity while one is in flight. */
  readonly #nextAt = new Map<number, number>();

  constructor(ping: Ping) {
    this.#ping = ping;
  }

  /**
   * Probes a silent dnode unless it was probed recently, and passes the result to `onFinding`.
   * `now` is monotonic.
   */
  probe(
    { id, endPoint }: DnodeState,
    clusterId: string,
    now: number,
    onFinding: (finding: Finding) => void,
  ): void {
    if (now < (this.#nextAt.get(id) ?? -Infinity)) return;
    this.#nextAt.set(id, Infinity);
    void this.#probeOnce(endPoint, clusterId).then((finding) => {
      this.#nextAt.set(id, now + PROBE_MS);
      return onFinding(finding);
    });
  }

  async #probeOnce(endPoint: string, clusterId: string): Promise<Finding> {
    try {
      return findingOf(endPoint, clusterId, await this.#ping(endPoint));
    } catch (error) {
      const message = `${endPoint} does not report: ${errorMessageOf(error)}`;
      // A clock error proves that the dnode is running.
      const isRunning =
        error instanceof TaosError && error.code === ErrorCode.RPC_INVALID_TIME_STAMP;
      const mismatch = { reason: 'clock not match', detail: message } as const;
      return isRunning ? { mismatch, isRunning, message } : { message };
    }
  }
}

/** Interprets the ping response of a dnode that does not report. */
export function findingOf(endPoint: string, clusterId: string, response: PingResponse): Finding {
  if (response.clusterId !== '' && response.clusterId !== clusterId) {
    const mismatch = foreignCluster(endPoint, response.clusterId, clusterId);
    return { mismatch, isRunning: true, message: mismatch.detail };
  }
  if (response.endPoint.toLowerCase() !== endPoint.toLowerCase())
    return {
      message: `${endPoint} resolves to a dnode that calls itself ${response.endPoint}: spell its fqdn and serverPort as in create dnode, or correct DNS or the hosts file of this host`,
    };
  return {
    isRunning: true,
    message: `${endPoint} is running but does not report to this cluster: if that lasts, set firstEp in its taos.cfg to a dnode of this cluster; its log shows which dnodes it contacts`,
  };
}
