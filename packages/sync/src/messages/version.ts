/**
 * The versions of the replication protocol, newest last. Any change to the bytes that older peers
 * read needs a new one, which `codec.test.ts` enforces. Peers with different versions refuse to
 * connect.
 */
const PROTOCOL_VERSIONS = [
  /** append, appendAck, heartbeat, heartbeatAck, vote, voteAck, timeoutNow, inSync, inSyncAck. */
  1,
  /** A config may have a standby, and `voteAck` reports whether the candidate's log is behind. */
  2,
  /** Leaders send their final version and request syncs; followers report their synced version. */
  3,
] as const;

/** The version that this build uses. */
export const PROTOCOL_VERSION: number = PROTOCOL_VERSIONS.at(-1)!;
