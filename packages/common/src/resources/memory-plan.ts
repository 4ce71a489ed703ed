/**
 * Pure functions that divide a dnode's memory limit among its parts. Each part has a fixed cap, and
 * some also have a current limit, which falls below the cap as the process fills up.
 * docs/operate/sizing.md explains the shares to operators.
 */

const MIB = 1024 ** 2;

/** Bytes for each of the parts whose current limit depends on the process's memory use. */
export interface MemoryParts {
  readonly memtables: number;
  readonly caches: number;
  /** The two kinds of memory that accounts hold; see `Resource`. */
  readonly queries: number;
  readonly buffers: number;
}

/** The most that each part may ever hold, in bytes. */
export interface MemoryCaps extends MemoryParts {
  /** The whole process. */
  readonly total: number;
  /** Encoded writes that wait for the engines or for a flush. */
  readonly writes: number;
  /** Large request bodies, over all HTTP threads. */
  readonly bodies: number;
  /** The coordinators' table name caches, over all HTTP threads. */
  readonly catalogs: number;
}

/** The process's current memory use, in bytes. */
export interface MemoryUse {
  readonly resident: number;
  readonly queries: number;
  readonly buffers: number;
}

/**
 * Fractions of the limit. Above `TIGHT_SHARE`, garbage is collected early; from `SHRINK_SHARE` to
 * `FULL_SHARE`, memtables and caches shrink.
 */
const TIGHT_SHARE = 0.5;
const SHRINK_SHARE = 0.7;
const FULL_SHARE = 0.95;
/** Queries spill from here on, since growing and spilling leave garbage that no account counts. */
const SPILL_SHARE = 0.85;
/** The fraction of its cap that a part always keeps, so that work can continue. */
const FLOOR_SHARE = 1 / 8;
/** Buffers keep more, because even a plain select of many rows needs them. */
const BUFFERS_FLOOR_SHARE = 3 / 8;

/**
 * Computes the caps from the dnode's memory limit `total`. `queryBytes` is `queryBufferSize`, if
 * that is set; queries get at most three quarters of `total` even then.
 */
export function memoryCaps(total: number, queryBytes?: number): MemoryCaps {
  const share = (fraction: number, most: number): number =>
    Math.min(most, Math.floor((total * fraction) / MIB) * MIB);
  return {
    total,
    memtables: share(1 / 4, Infinity),
    caches: share(1 / 16, Infinity),
    queries: queryBytes === undefined ? share(1 / 4, 512 * MIB) : share(3 / 4, queryBytes),
    buffers: share(1 / 4, Infinity),
    writes: share(1 / 8, 128 * MIB),
    bodies: share(1 / 32, 256 * MIB),
    catalogs: share(1 / 16, Infinity),
  };
}

/**
 * Returns the current limits. Those of memtables and caches shrink linearly as the resident size
 * grows, regardless of how much these parts hold: the allocator may keep the memory that they free,
 * so emptying them hardly lowers the resident size. Accounts map new memory, so their limits are what
 * they already hold plus what is left below `SPILL_SHARE` or `FULL_SHARE`.
 */
export function partLimits(
  caps: MemoryCaps,
  { resident, queries, buffers }: MemoryUse,
): MemoryParts {
  const within = (cap: number, bytes: number): number =>
    Math.round(Math.max(cap * FLOOR_SHARE, Math.min(cap, bytes)));
  const left = caps.total * FULL_SHARE - resident;
  const scale = left / (caps.total * (FULL_SHARE - SHRINK_SHARE));
  return {
    memtables: within(caps.memtables, caps.memtables * scale),
    caches: within(caps.caches, caps.caches * scale),
    queries: within(caps.queries, queries + caps.total * SPILL_SHARE - resident),
    buffers: Math.max(caps.buffers * BUFFERS_FLOOR_SHARE, within(caps.buffers, buffers + left)),
  };
}

/** How urgent it is to collect garbage: 0 if V8 may choose, rising to 1 when the process is full. */
export function memoryPressure(caps: MemoryCaps, resident: number): number {
  const pressure = (resident / caps.total - TIGHT_SHARE) / (FULL_SHARE - TIGHT_SHARE);
  return Math.max(0, Math.min(1, pressure));
}
