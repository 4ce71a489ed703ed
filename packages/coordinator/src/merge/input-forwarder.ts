import { failureOf } from '@tdnode/contracts';
import { targetsOfPlan, type PlanTarget, type QueryPlan } from '@tdnode/query';
import type { MergePort } from './merge-port.ts';
import type { PlanInputs } from './plan-inputs.ts';
import { creditOf, inputCredit, owned, type FromMerge } from './protocol.ts';

/**
 * Forwards the batches of one plan's fragments to its merge thread, with credit-based flow control.
 */
export class InputForwarder {
  readonly #port: MergePort;
  readonly #targets: readonly PlanTarget[];
  readonly #inputs: PlanInputs;
  readonly #flows = new Map<number, { credit: number; isOver: boolean; wake?: () => void }>();
  /** The total bytes forwarded. */
  sentBytes = 0;

  constructor(port: MergePort, plan: QueryPlan, inputs: PlanInputs) {
    this.#port = port;
    this.#targets = targetsOfPlan(plan);
    this.#inputs = inputs;
  }

  /** Handles a message from the merge thread about one of its inputs. */
  receive(message: Extract<FromMerge, { target: number }>): void {
    if (message.kind === 'open') {
      void this.#forward(message.target);
      return;
    }
    const flow = this.#flows.get(message.target)!;
    if (message.kind === 'taken') flow.credit += message.count;
    else flow.isOver = true;
    flow.wake?.();
  }

  /** Stops forwarding all inputs. */
  end(): void {
    for (const flow of this.#flows.values()) {
      flow.isOver = true;
      flow.wake?.();
    }
  }

  async #forward(target: number): Promise<void> {
    const flow: { credit: number; isOver: boolean; wake?: () => void } = {
      credit: inputCredit(this.#targets.length),
      isOver: false,
    };
    this.#flows.set(target, flow);
    const end = { kind: 'input', target, batches: [], isLast: true } as const;
    try {
      const stream = this.#inputs.stream(this.#targets[target]!);
      for await (const batch of stream.replay()) {
        while (flow.credit <= 0 && !flow.isOver)
          await new Promise<void>((resolve) => (flow.wake = resolve));
        if (flow.isOver) return;
        const bytes = owned(batch);
        flow.credit -= creditOf(bytes);
        this.sentBytes += bytes.length;
        const transfer = [bytes.buffer as ArrayBuffer];
        this.#port.post({ kind: 'input', target, batches: [bytes], isLast: false }, transfer);
      }
      if (!flow.isOver) this.#port.post(end, []);
    } catch (error) {
      if (!flow.isOver) this.#port.post({ ...end, failure: failureOf(error) }, []);
    }
  }
}
