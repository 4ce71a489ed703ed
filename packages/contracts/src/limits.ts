/** Limits of messages, which senders and receivers share. docs/protocol/rpc.md lists them. */

const MIB = 1024 * 1024;

/** A message of metadata: room for a statement of 1 MiB. */
export const MAX_SMALL_BYTES = 4 * MIB;
/** A message with rows: a body of 8 MiB grows at most fourfold when its text becomes columns. */
export const MAX_LARGE_BYTES = 40 * MIB;
/** The SQL of a shell's request. */
export const MAX_SQL_BYTES = 8 * MIB;
/** One write of typed rows. Its payloads must stay below MAX_LARGE_BYTES. */
export const MAX_ROW_WRITE_BYTES = 16 * MIB;

/** Dnodes of a cluster; each is told of all the others. */
export const DNODES_MAX = 1024;
/** Members of a vgroup, learners included. */
export const MAX_REPLICAS = 16;

/** Catalog changes that an mnode remembers; a cache that is further behind is cleared. */
export const MAX_CHANGES_KEPT = 4096;
/** How long an mnode lets a cache wait for the next change. */
export const CHANGE_WAIT_MS = 10_000;
