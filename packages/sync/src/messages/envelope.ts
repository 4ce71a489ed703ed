import type { ReplicaId } from '../core/types.ts';

/** The fields common to all messages. */
export interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  /** The sender's term or, in a pre-vote, the proposed term. */
  readonly term: number;
}
