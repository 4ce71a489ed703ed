/**
 * The messages between the main thread and a merge thread. A thread runs one plan at a time, and
 * batches are transferred instead of copied. An input is the result of one target (one fragment in
 * one vgroup), identified by its index in `targetsOfPlan`. A sender may send batches while it has
 * credit, which the receiver returns as it consumes them.
 */
import type { Owner } from '@tdnode/common';
import type { failureOf } from '@tdnode/contracts';
import type { QueryPlan, TreeMeasures } from '@tdnode/query';
import type { PlanRequest } from './planning.ts';

/** An error in a form that can be sent between threads. */
export type Failure = ReturnType<typeof failureOf>;

/** Main thread → merge thread. */
export type ToMerge =
  | {
      readonly kind: 'run';
      readonly plan: QueryPlan;
      readonly owner: Owner;
      readonly isMeasured?: boolean;
    }
  /** Answered with one batch, which is the serialized plan. */
  | { readonly kind: 'plan'; readonly request: PlanRequest; readonly owner: Owner }
  /** Batches from a target's fragment. */
  | {
      readonly kind: 'input';
      readonly target: number;
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      readonly failure?: Failure;
    }
  /** Returns credit for result batches. */
  | { readonly kind: 'credit'; readonly count: number };

/** Merge thread → main thread. */
export type FromMerge =
  /** Requests the target's batches. */
  | { readonly kind: 'open'; readonly target: number }
  /** Returns credit for the target's batches. */
  | { readonly kind: 'taken'; readonly target: number; readonly count: number }
  /** No more of the target's batches are needed. */
  | { readonly kind: 'closed'; readonly target: number }
  /** Precedes the last answer of a plan that `isMeasured`. */
  | { readonly kind: 'measures'; readonly measures: TreeMeasures }
  | {
      readonly kind: 'answer';
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      readonly failure?: Failure;
    };

/** The credit of a stream, which is the most small batches that can be in flight. */
export const MAX_BATCHES_IN_FLIGHT = 8;

/** Credit is returned half at a time, which needs few messages and never stalls the sender. */
export const CREDIT_STEP = MAX_BATCHES_IN_FLIGHT / 2;

/** The credit of each input stream of a plan that has `inputs` of them. */
export function inputCredit(inputs: number): number {
  return inputs > 16 ? 2 : MAX_BATCHES_IN_FLIGHT;
}

/** The credit that a batch takes. Large ones take more, which bounds the bytes in flight. */
export function creditOf(batch: Uint8Array): number {
  return 1 + Math.floor(batch.length / (128 * 1024));
}

/** Returns the batch in a buffer of its own, so that it can be transferred. */
export function owned(batch: Uint8Array): Uint8Array {
  return batch.byteLength === batch.buffer.byteLength ? batch : batch.slice();
}
