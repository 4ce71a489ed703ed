import { serialize } from 'node:v8';
import {
  Account,
  encodeBatch,
  systemClock,
  type Clock,
  type ResourcePool,
  type ScratchFile,
  type StopSignal,
} from '@tdnode/common';
import { errorOf, failureOf } from '@tdnode/contracts';
import {
  runPlan,
  targetsOfPlan,
  type PlanObserver,
  type PlanTarget,
  type QueryPlan,
} from '@tdnode/query';
import { BatchQueue } from './batch-queue.ts';
import { planOfRequest, type PlanRequest } from './planning.ts';
import {
  MAX_BATCHES_IN_FLIGHT,
  creditOf,
  inputCredit,
  type FromMerge,
  type ToMerge,
} from './protocol.ts';

/** The dependencies of a `MergeService`. */
export interface MergeEnvironment {
  readonly post: (message: FromMerge, transfer: readonly ArrayBuffer[]) => void;
  readonly pool?: ResourcePool;
  /** Creates a spill file for a sort that exceeds its memory. */
  readonly newFile?: (account: Account) => ScratchFile;
  /** Ends a running plan, for a service that has no thread of its own to terminate. */
  readonly signal?: StopSignal;
  /** Times the operators for `explain analyze`. Default: the real one. */
  readonly clock?: Clock;
}

/** What the inputs of one plan share. */
interface Run {
  readonly isOver: boolean;
  readonly account: Account;
  readonly creditStep: number;
}

/**
 * The logic of a merge thread. It plans one select at a time, or runs one plan over the batches
 * that the main thread sends.
 */
export class MergeService {
  readonly #environment: MergeEnvironment;
  #inputs = new Map<number, BatchQueue>();
  #account: Account | undefined;
  #credit = 0;
  #onCredit: (() => void) | undefined;

  constructor(environment: MergeEnvironment) {
    this.#environment = environment;
  }

  /** Handles a message from the main thread. */
  receive(message: ToMerge): void {
    const { pool, signal } = this.#environment;
    if ('owner' in message) this.#account = new Account(pool, message.owner, signal);
    this.#account?.resume();
    switch (message.kind) {
      case 'run':
        void this.#run(message.plan, this.#account!, message.isMeasured === true);
        return;
      case 'plan':
        void this.#plan(message.request, this.#account!);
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

  async #plan(request: PlanRequest, account: Account): Promise<void> {
    const { post } = this.#environment;
    try {
      const plan = await planOfRequest(request, account);
      post({ kind: 'answer', batches: [serialize(plan)], isLast: true }, []);
    } catch (error) {
      post({ kind: 'answer', batches: [], isLast: true, failure: failureOf(error) }, []);
    } finally {
      account.close();
    }
  }

  async #run(plan: QueryPlan, account: Account, isMeasured: boolean): Promise<void> {
    const { post, newFile, clock = systemClock } = this.#environment;
    const observer: PlanObserver = {
      clock,
      report: (_, measures) => post({ kind: 'measures', measures }, []),
    };
    const host = {
      account,
      pause: account.pause,
      isDue: account.isDue,
      observer: isMeasured ? observer : undefined,
      ...(newFile && { newFile: () => newFile(account) }),
    };
    const targets = targetsOfPlan(plan);
    const run = { isOver: false, account, creditStep: inputCredit(targets.length) / 2 };
    this.#inputs = new Map();
    this.#credit = MAX_BATCHES_IN_FLIGHT;
    const targetIndexes = new Map(targets.map((target, i) => [target, i]));
    const open = (target: PlanTarget): BatchQueue => this.#open(targetIndexes.get(target)!, run);
    try {
      for await (const batch of runPlan(plan, { open, ...host })) {
        while (this.#credit <= 0) await new Promise<void>((resolve) => (this.#onCredit = resolve));
        // An operator that only generates rows, such as a fill, never checks for cancellation
        // itself.
        account.throwIfAborted();
        const bytes = encodeBatch(batch);
        this.#credit -= creditOf(bytes);
        post({ kind: 'answer', batches: [bytes], isLast: false }, [bytes.buffer]);
      }
      run.isOver = true;
      post({ kind: 'answer', batches: [], isLast: true }, []);
    } catch (error) {
      run.isOver = true;
      // Other operators may still wait for input, with spill files open.
      for (const input of this.#inputs.values()) input.end(error);
      post({ kind: 'answer', batches: [], isLast: true, failure: failureOf(error) }, []);
    } finally {
      account.close();
    }
  }

  /**
   * Opens the input from one fragment. The input sends no messages after its plan has ended,
   * because the next plan reuses the input numbers.
   */
  #open(target: number, run: Run): BatchQueue {
    const post = (message: FromMerge): void => {
      if (!run.isOver) this.#environment.post(message, []);
    };
    const listener = {
      taken: (count: number) => post({ kind: 'taken', target, count }),
      closed: () => post({ kind: 'closed', target }),
    };
    const input = new BatchQueue(listener, run.creditStep, run.account.claim());
    this.#inputs.set(target, input);
    post({ kind: 'open', target });
    return input;
  }
}
