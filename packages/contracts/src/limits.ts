/** Limits of messages, which senders and receivers share. docs/internals/protocols/rpc.md lists them. */

const MIB = 1024 * 1024;

/** Maximum size of a metadata message; enough for a statement of 1 MiB. */
export const MAX_SMALL_BYTES = 4 * MIB;
/**
 * Maximum size of a message with rows. A body of 8 MiB grows at most fourfold when its text becomes
 * columns.
 */
export const MAX_LARGE_BYTES = 40 * MIB;
/** Maximum size of the SQL in a shell's request. */
export const MAX_SQL_BYTES = 8 * MIB;
/** Maximum size of one write of typed rows. Its payloads must stay below MAX_LARGE_BYTES. */
export const MAX_ROW_WRITE_BYTES = 16 * MIB;

/** Maximum dnodes in a cluster. Each receives the list of all others. */
export const DNODES_MAX = 1024;
/** Maximum members of a vgroup, including learners. */
export const MAX_REPLICAS = 16;

/** Number of catalog changes that an mnode retains. A cache that is further behind is cleared. */
export const MAX_CHANGES_KEPT = 4096;
/** If one commit changes more tables, caches evict their whole databases instead. */
export const MAX_EVICTED_TABLES = 512;
/** How long an mnode holds a cache's long poll for the next change. */
export const CHANGE_WAIT_MS = 10_000;
/** How long cached users and names are used after a poll for changes. It outlasts the next poll. */
export const CACHE_LEASE_MS = CHANGE_WAIT_MS + 5_000;
/** How long selects use cached metadata without asking, and so how long a silent dnode delays a change. */
export const READ_LEASE_MS = 500;
/** The most tag values that the mnode knows of one vgroup. */
export const MAX_TAG_VALUES = 2 ** 19;
/** The most values in a response of `vnode.unlistedTags`. */
export const MAX_UNLISTED_TAGS = 10_000;
