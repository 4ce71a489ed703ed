import { failureOf } from '@tdnode/contracts';
import { targetsOfPlan, type QueryPlan } from '@tdnode/query';
import type { MergePort } from './merge-port.ts';
import type { PlanInputs } from './plan-inputs.ts';
import { BATCHES_UNDER_WAY, owned, type FromMerge } from './protocol.ts';

/**
 * Forwards the batches of one plan's fragments to its merge thread, with credit-based flow control.
 */
export class Feeds {
  readonly #port: MergePort;
  readonly #plan: QueryPlan;
  readonly #inputs: PlanInputs;
  readonly #feeds = new Map<number, { credit: number; isOver: boolean; wake?: () => void }>();
  /** The total bytes forwarded. */
  sentBytes = 0;

  constructor(port: MergePort, plan: QueryPlan, inputs: PlanInputs) {
    this.#port = port;
    this.#plan = plan;
    this.#inputs = inputs;
  }

  /** Handles a message from the thread about one of its inputs. */
  receive(message: Exclude<FromMerge, { kind: 'answer' }>): void {
    if (message.kind === 'open') {
      void this.#feed(message.target);
      return;
    }
    const feed = this.#feeds.get(message.target)!;
    if (message.kind === 'taken') feed.credit += message.count;
    else feed.isOver = true;
    feed.wake?.();
  }

  /** Stops forwarding all inputs. */
  end(): void {
    for (const feed of this.#feeds.values()) {
      feed.isOver = true;
      feed.wake?.();
    }
  }

  async #feed(target: number): Promise<void> {
    const feed: { credit: number; isOver: boolean; wake?: () => void } = {
      credit: BATCHES_UNDER_WAY,
      isOver: false,
    };
    this.#feeds.set(target, feed);
    const end = { kind: 'input', target, batches: [], isLast: true } as const;
    try {
      const stream = this.#inputs.stream(targetsOfPlan(this.#plan)[target]!);
      for await (const batch of stream.whole()) {
        while (feed.credit <= 0 && !feed.isOver)
          await new Promise<void>((resolve) => (feed.wake = resolve));
        if (feed.isOver) return;
        const bytes = owned(batch);
        feed.credit--;
        this.sentBytes += bytes.length;
        const transfer = [bytes.buffer as ArrayBuffer];
        this.#port.post({ kind: 'input', target, batches: [bytes], isLast: false }, transfer);
      }
      if (!feed.isOver) this.#port.post(end, []);
    } catch (error) {
      if (!feed.isOver) this.#port.post({ ...end, failure: failureOf(error) }, []);
    }
  }
}
