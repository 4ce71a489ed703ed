/**
 * Asks dnodes that should report and do not who they are, so that the log and `show dnodes` say why: the name cannot be
 * resolved here, nothing listens there, the secret differs, the name leads to another host, or the dnode founded a
 * cluster of its own and so never asks this one.
 *
 * Invariants: one question a dnode at a time, every `PROBE_MS`; an answer changes no more than the reason that is shown.
 */
import { ErrorCode, TaosError, sentenceOf } from '@tdnode/common';
import type { DnodeState, PingAnswer } from '@tdnode/contracts';
import { foreignCluster, type Mismatch } from './parameters.ts';

/** Time between two questions to one dnode, ms. */
const PROBE_MS = 5000;

/** Asks `fqdn:port` who is there; rejects with a TaosError whose detail is a sentence. */
export type AskWho = (endPoint: string) => Promise<PingAnswer>;

/** What an answer says of a dnode that does not report; without a reason `show dnodes` stays as it is. */
export interface Finding {
  readonly mismatch?: Mismatch;
  /** Whether that very dnode runs. */
  readonly isThere?: true;
  readonly sentence: string;
}

/** See the head of this file. */
export class Prober {
  readonly #askWho: AskWho;
  /** When a dnode may be asked again, by its id; Infinity while it is asked. */
  readonly #nextAt = new Map<number, number>();

  constructor(askWho: AskWho) {
    this.#askWho = askWho;
  }

  /** Asks a silent dnode unless that was done lately; `onFinding` hears what came of it. `now` is monotonic. */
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
      // Only who runs looks at a clock.
      const isThere = error instanceof TaosError && error.code === ErrorCode.RPC_INVALID_TIME_STAMP;
      const mismatch = { reason: 'clock not match', detail: sentence } as const;
      return isThere ? { mismatch, isThere, sentence } : { sentence };
    }
  }
}

/** What it means that a dnode which does not report answers so. */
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
