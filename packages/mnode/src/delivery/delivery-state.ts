/** What the mnode leader knows about the delivery of one vgroup's changes, and who waits for it. */
import type { VgroupState } from '../sdb/db-state.ts';

/**
 * How far a change must have got before its caller goes on:
 * - `held`: the vgroup's leader will apply it before the next write. This is for a caller whose
 *   rows follow, and which asks again if they are refused.
 * - `applied`: the vgroup's leader has it. That is enough for a lookup, and can be learned from a
 *   vgroup that serves reads but lacks the quorum for a write.
 * - `confirmed`: a majority has synced it.
 */
export type DeliveryStage = 'held' | 'applied' | 'confirmed';

/** Each stage includes those before it. */
const STAGES: readonly DeliveryStage[] = ['held', 'applied', 'confirmed'];

interface Waiter {
  readonly number: number;
  readonly stage: DeliveryStage;
  readonly settle: (failure: unknown) => void;
}

/** This leader's delivery state for one vgroup. */
export interface DeliveryState {
  /**
   * The vnode has confirmed that a majority has synced the changes up to this number; -1 after a
   * renumbering.
   */
  confirmed: number;
  /**
   * The number of the last change that the vnode was known to have or to hold, which the next
   * message follows. It is at least `confirmed`, and a failover may lose the changes above that.
   */
  position: number;
  /**
   * While a write is in flight, the number up to which the vnode had certainly applied the changes
   * before it. Otherwise -1.
   */
  applied: number;
  /** The vnode may not be at `position`, so it is queried before anything is sent. */
  isInDoubt: boolean;
  /** See `ChangeSender.historyOf`. */
  history: symbol;
  /** The vnode's tables do not match the numbered changes, so it needs a resync. */
  isDiverged: boolean;
  /** This leader placed the vgroup, and a majority of its replicas may not exist yet. */
  isNew: boolean;
  /** Changes up to this number are committed and due for delivery. */
  target: number;
  /** The changes up to this number become due when the statement that has queued them is committed. */
  proposed: number;
  /** The vnode has caught up with this leader, and no attempt has failed since. */
  isPrompt: boolean;
  /** The `target` for which `onLagging` was last called. */
  reported: number;
  waiters: Waiter[];
  /** Whether messages are being sent for the `waiters`. */
  isRunning: boolean;
  /** Whether the confirmation of held changes is awaited, which goes on beside those messages. */
  isConfirming: boolean;
  /** The error of the last attempt, so that it is logged only once. */
  failure: string | undefined;
}

/** The state of a vgroup to which this leader has not sent anything. */
export function newDeliveryState({ changes }: VgroupState): DeliveryState {
  return {
    confirmed: changes.trimmed,
    position: changes.trimmed,
    applied: -1,
    isInDoubt: true,
    history: Symbol(),
    isDiverged: false,
    isNew: false,
    target: 0,
    proposed: 0,
    isPrompt: false,
    reported: 0,
    waiters: [],
    isRunning: false,
    isConfirming: false,
    failure: undefined,
  };
}

/** Lets the waiters go on for which it is enough that the changes up to `upTo` have reached `stage`. */
export function settleReached(delivery: DeliveryState, stage: DeliveryStage, upTo: number): void {
  const isDone = (waiter: Waiter): boolean =>
    waiter.number <= upTo && STAGES.indexOf(waiter.stage) <= STAGES.indexOf(stage);
  const done = delivery.waiters.filter(isDone);
  delivery.waiters = delivery.waiters.filter((waiter) => !isDone(waiter));
  for (const waiter of done) waiter.settle(undefined);
}

/** Lets all waiters go on, with an error or without. */
export function settleAll(delivery: DeliveryState, failure?: unknown): void {
  for (const waiter of delivery.waiters.splice(0)) waiter.settle(failure);
}
