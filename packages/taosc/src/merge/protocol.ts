/**
 * What the main thread and a merge thread say to each other. A thread has one plan at a time; batches change their owner. Inputs
 * are the plan's targets, by their place in `targetsOfPlan`.
 */
import type { failureOf } from '@tdnode/contracts';
import type { QueryPlan } from '@tdnode/query';

/** An error on its way between threads. */
export type Failure = ReturnType<typeof failureOf>;

/** Main thread → merge thread. */
export type ToMerge =
  | { readonly kind: 'run'; readonly plan: QueryPlan }
  /** What a target's fragment sent. */
  | {
      readonly kind: 'input';
      readonly target: number;
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      readonly failure?: Failure;
    }
  /** So many batches of the answer were taken. */
  | { readonly kind: 'credit'; readonly count: number };

/** Merge thread → main thread. */
export type FromMerge =
  /** The target's fragment is wanted. */
  | { readonly kind: 'open'; readonly target: number }
  /** So many of its batches were taken. */
  | { readonly kind: 'taken'; readonly target: number; readonly count: number }
  /** Nothing more is wanted of it. */
  | { readonly kind: 'closed'; readonly target: number }
  | {
      readonly kind: 'answer';
      readonly batches: readonly Uint8Array[];
      readonly isLast: boolean;
      readonly failure?: Failure;
    };

/** Batches that may be on their way in one direction. */
export const BATCHES_UNDER_WAY = 8;

/** Half the credit at a time is given back: few messages, and the sender never runs dry. */
export const CREDIT_STEP = BATCHES_UNDER_WAY / 2;

/** The batch in a buffer of its own, which may be given away. */
export function owned(batch: Uint8Array): Uint8Array {
  return batch.byteLength === batch.buffer.byteLength ? batch : batch.slice();
}
