/**
 * The messages between the main thread and a merge thread. A thread runs one plan at a time, and
 * batches are transferred instead of copied. An input is the result of one target (one fragment in
 * one vgroup), identified by its index in `targetsOfPlan`. A sender may send one batch per unit of
 * credit, which the receiver returns as it consumes them.
 */
import type { failureOf } from '@tdnode/contracts';
import type { QueryPlan } from '@tdnode/query';

/** An error in a form that can be sent between threads. */
export type Failure = ReturnType<typeof failureOf>;

/** Main thread → merge thread. */
export type ToMerge =
  | { readonly kind: 'run'; readonly plan: QueryPlan }
  /** Batches from a target's fragment. */
  | {
      readonly kind: 'input';
      readonly target: number;
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      readonly failure?: Failure;
    }
  /** Returns credit for this many result batches. */
  | { readonly kind: 'credit'; readonly count: number };

/** Merge thread → main thread. */
export type FromMerge =
  /** Requests the target's batches. */
  | { readonly kind: 'open'; readonly target: number }
  /** Returns credit for this many of the target's batches. */
  | { readonly kind: 'taken'; readonly target: number; readonly count: number }
  /** No more of the target's batches are needed. */
  | { readonly kind: 'closed'; readonly target: number }
  | {
      readonly kind: 'answer';
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      readonly failure?: Failure;
    };

/** The maximum number of batches in flight per stream. */
export const MAX_BATCHES_IN_FLIGHT = 8;

/** Credit is returned half at a time, which needs few messages and never stalls the sender. */
export const CREDIT_STEP = MAX_BATCHES_IN_FLIGHT / 2;

/** Returns the batch in a buffer of its own, so that it can be transferred. */
export function owned(batch: Uint8Array): Uint8Array {
  return batch.byteLength === batch.buffer.byteLength ? batch : batch.slice();
}
