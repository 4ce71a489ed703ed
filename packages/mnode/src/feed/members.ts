/**
 * The members of all consumer groups. They are in the mnode leader's memory only; a new leader
 * learns of them from their next heartbeats.
 */
import { ErrorCode, TaosError, type Clock } from '@tdnode/common';
import type { ConsumerGroupKey, ConsumerReport } from '@tdnode/contracts';
import type { Member } from './assignment.ts';

const CONSUMERS_MAX = 10_000;

/** A consumer as it reported last. */
export interface Consumer {
  readonly report: ConsumerReport;
  /** The vgroups that the consumer reads or was last assigned, by topic. */
  readonly vgIds: Map<string, readonly number[]>;
  /** Monotonic ms. */
  readonly expiresAt: number;
}

/** The live consumers, in order of joining. */
export class Members {
  readonly #clock: Clock;
  readonly #consumers = new Map<string, Consumer>();
  /** The same consumers, by group. */
  readonly #groups = new Map<string, Map<string, Consumer>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  all(): Iterable<Consumer> {
    return this.#consumers.values();
  }

  /** Records a heartbeat. Throws if there are too many consumers. */
  report(report: ConsumerReport): Consumer {
    const { id, group, topics, sessionMs } = report;
    if (!this.#consumers.has(id) && this.#consumers.size >= CONSUMERS_MAX)
      throw new TaosError(ErrorCode.MND_TOO_MANY_SHELL_CONNS, undefined, {
        detail: `the cluster has ${CONSUMERS_MAX} consumers, which is the limit`,
      });
    const vgIds = new Map(topics.map((topic) => [topic.name, topic.vgIds]));
    const consumer = { report, vgIds, expiresAt: this.#clock.monotonic() + sessionMs };
    this.#consumers.set(id, consumer);
    this.#groups.set(
      group,
      (this.#groups.get(group) ?? new Map<string, Consumer>()).set(id, consumer),
    );
    return consumer;
  }

  leave(id: string): void {
    const group = this.#consumers.get(id)?.report.group ?? '';
    this.#consumers.delete(id);
    this.#groups.get(group)?.delete(id);
    if (this.#groups.get(group)?.size === 0) this.#groups.delete(group);
  }

  /** Removes the consumers whose sessions have expired. */
  expire(): void {
    const now = this.#clock.monotonic();
    for (const [id, { expiresAt }] of this.#consumers) if (now >= expiresAt) this.leave(id);
  }

  /** The members of a group that subscribe to a topic. */
  of({ topic, group }: ConsumerGroupKey): Member[] {
    return [...(this.#groups.get(group) ?? [])].flatMap(([id, { vgIds }]) =>
      vgIds.has(topic) ? [{ id, vgIds: vgIds.get(topic)! }] : [],
    );
  }
}
