/** The work of a merge thread: runs one plan after the other over batches that it is sent. */
import { encodeBatch, type ScratchFile, type SharedPool } from '@tdnode/common';
import { errorOf, failureOf } from '@tdnode/contracts';
import { runPlan, targetsOfPlan, type PlanTarget, type QueryPlan } from '@tdnode/query';
import { BatchQueue } from './batch-queue.ts';
import { BATCHES_UNDER_WAY, CREDIT_STEP, type FromMerge, type ToMerge } from './protocol.ts';

/** What a service stands on. */
export interface MergeSurroundings {
  readonly post: (message: FromMerge, transfer: readonly ArrayBuffer[]) => void;
  /** Resolves when the messages that wait have been taken. */
  readonly pause: () => Promise<void>;
  /** The memory that all queries share. */
  readonly pool?: SharedPool;
  /** Disk for what a sort has no memory for. */
  readonly newFile?: () => ScratchFile;
}

/** See the head of this file. */
export class MergeService {
  readonly #surroundings: MergeSurroundings;
  #inputs = new Map<number, BatchQueue>();
  #credit = 0;
  #onCredit: (() => void) | undefined;

  constructor(surroundings: MergeSurroundings) {
    this.#surroundings = surroundings;
  }

  /** Takes a message of the main thread. */
  receive(message: ToMerge): void {
    switch (message.kind) {
      case 'run':
        void this.#run(message.plan);
        return;
      case 'credit':
        this.#credit += message.count;
        this.#onCredit?.();
        return;
      case 'input': {
        const input = this.#inputs.get(message.target);
        input?.push(message.batches);
        if (message.isLast)
          input?.end(message.failure === undefined ? undefined : errorOf(message.failure));
      }
    }
  }

  async #run(plan: QueryPlan): Promise<void> {
    const { post, ...host } = this.#surroundings;
    const run = { isOver: false };
    this.#inputs = new Map();
    this.#credit = BATCHES_UNDER_WAY;
    const places = new Map(targetsOfPlan(plan).map((target, i) => [target, i]));
    const open = (target: PlanTarget): BatchQueue => this.#open(places.get(target)!, run);
    try {
      for await (const batch of runPlan(plan, { open, ...host })) {
        while (this.#credit === 0) await new Promise<void>((resolve) => (this.#onCredit = resolve));
        this.#credit--;
        const bytes = encodeBatch(batch);
        post({ kind: 'answer', batches: [bytes], isLast: false }, [bytes.buffer]);
      }
      run.isOver = true;
      post({ kind: 'answer', batches: [], isLast: true }, []);
    } catch (error) {
      run.isOver = true;
      post({ kind: 'answer', batches: [], isLast: true, failure: failureOf(error) }, []);
    }
  }

  /** Nothing is said of an input once its run is over: the next plan's inputs have the same numbers. */
  #open(target: number, run: { readonly isOver: boolean }): BatchQueue {
    const post = (message: FromMerge): void => {
      if (!run.isOver) this.#surroundings.post(message, []);
    };
    const listener = {
      taken: (count: number) => post({ kind: 'taken', target, count }),
      left: () => post({ kind: 'closed', target }),
    };
    const input = new BatchQueue(listener, CREDIT_STEP);
    this.#inputs.set(target, input);
    post({ kind: 'open', target });
    return input;
  }
}
