/**
 * Decides which of two connections between the same pair of dnodes is kept. Normally only the dnode
 * with the lower id dials. Both dial if that dnode cannot get through, or if one side has abandoned
 * a connection that the other still considers up. Both sides apply the same rule, so they keep the
 * same connection:
 * - If the peer has restarted, the new one: the old one leads to a dead process.
 * - If the same side dialled both, the new one: that side has abandoned the old one.
 * - If the lower id dialled the new one, the new one.
 * - If the higher id dialled the new one, it is kept only if that side had the old one up and so
 *   has abandoned it. Otherwise the two dials crossed, and the old one is kept.
 */

/** The properties of a connection that `replaces` compares. */
export interface ConnectionFacts {
  /** A random id chosen by the dialler. */
  readonly id: string;
  readonly isDialledByLower: boolean;
  /** Identifies the peer's process, and changes when it restarts. */
  readonly peerInstance: string;
}

/**
 * Whether the newly authenticated `next` replaces `current`. `seen` is the id of the last
 * connection that the dialler of `next` had up.
 */
export function replaces(next: ConnectionFacts, current: ConnectionFacts, seen: string): boolean {
  if (next.peerInstance !== current.peerInstance) return true;
  if (next.isDialledByLower === current.isDialledByLower) return true;
  return next.isDialledByLower || seen === current.id;
}
