import type { VgId } from '@tdnode/common';

/**
 * A read that may have to wait for its replica. Exactly one of its callbacks is called, unless its
 * stream is cancelled.
 */
export interface PendingRead {
  /** Omitted for a call, which cannot be cancelled. */
  readonly stream?: number;
  readonly vgId: VgId;
  /** The version that a follower must have applied. If undefined, only the leader may respond. */
  readonly atLeast: number | undefined;
  readonly start: () => void;
  readonly refuse: (error: unknown) => void;
}
