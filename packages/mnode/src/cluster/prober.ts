import { ErrorCode, TaosError, sentenceOf } from '@tdnode/common';
import type { DnodeState, PingAnswer } from '@tdnode/contracts';
import { foreignCluster, type Mismatch } from './parameters.ts';

/** Time between two probes of one dnode. */
const PROBE_MS = 5000;

/** Asks `fqdn:port` for its identity. Rejects with a TaosError that has a readable detail. */
export type AskWho = (endPoint: string) => Promise<PingAnswer>;

/** The result of a probe. Without `mismatch`, the reason in `show dnodes` stays unchanged. */
export interface Finding {
  readonly mismatch?: Mismatch;
  /** Set if the expected dnode is running. */
  readonly isThere?: true;
  readonly sentence: string;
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
  readonly #askWho: AskWho;
  /** Earliest time of the next probe, by dnode id; Infinity while one is in flight. */
  readonly #nextAt = new Map<number, number>();

  constructor(askWho: AskWho) {
    this.#askWho = askWho;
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
    void this.#ask(endPoint, clusterId).then((finding) => {
      this.#nextAt.set(id, now + PROBE_MS);
      return onFinding(finding);
    });
  }

  async #ask(endPoint: string, clusterId: string): Promise<Finding> {
    try {
      return findingOf(endPoint, clusterId, await this.#askWho(endPoint));
    } catch (error) {
      const sentence = `${endPoint} does not report: ${sentenceOf(error)}`;
      // A clock error proves that the dnode is running.
      const isThere = error instanceof TaosError && error.code === ErrorCode.RPC_INVALID_TIME_STAMP;
      const mismatch = { reason: 'clock not match', detail: sentence } as const;
      return isThere ? { mismatch, isThere, sentence } : { sentence };
    }
  }
}

/** Interprets the ping response of a dnode that does not report. */
export function findingOf(endPoint: string, clusterId: string, answer: PingAnswer): Finding {
  if (answer.clusterId !== '' && answer.clusterId !== clusterId) {
    const mismatch = foreignCluster(endPoint, answer.clusterId, clusterId);
    return { mismatch, isThere: true, sentence: mismatch.detail };
  }
  if (answer.endPoint.toLowerCase() !== endPoint.toLowerCase())
    return {
      sentence: `${endPoint} resolves to a dnode that calls itself ${answer.endPoint}: spell its fqdn and serverPort as in create dnode, or correct DNS or the hosts file of this host`,
    };
  return {
    isThere: true,
    sentence: `${endPoint} is running but does not report to this cluster: set firstEp in its taos.cfg to a dnode of this cluster; its log shows which dnodes it contacts`,
  };
}
