import { ErrorCode, TaosError, type Clock } from '@tdnode/common';
import { schemaMemoryBytes } from '@tdnode/contracts';
import { lastChangeOf } from '../sdb/change-queue.ts';
import type { Contents } from '../sdb/db-state.ts';
import type { SdbState } from '../sdb/state.ts';
import type { Liveness } from './liveness.ts';

const MIB = 1024 ** 2;

/**
 * The part of a dnode's `memoryLimit` that tables may not use: `SERVER_BYTES` for a busy server
 * without tables, and `WORKING_SHARE` of the limit for the memtables and caches at their smallest.
 * Larger figures would refuse tables that fit.
 */
const SERVER_BYTES = 128 * MIB;
const WORKING_SHARE = 1 / 16;
/** A container may allow less than `SERVER_BYTES`. Its tables still get this share. */
const MIN_TABLES_SHARE = 1 / 4;

/** A dnode's estimate is renewed after this time, or before it refuses tables. */
const ESTIMATE_MS = 1000;
/** A replica that lacks new tables for this long is down or stuck, and takes no memory for them. */
const UNREPORTED_MS = 30_000;
/**
 * How many schemas of a database are measured to estimate the size of all. There may be a million,
 * one for each normal table.
 */
const SAMPLED_SCHEMAS = 256;

/** The memory that new tables would take. */
export interface TableDemand {
  /** On each dnode with an mnode. */
  readonly mnodeBytes: number;
  /** On each dnode that holds one of their vgroups. */
  readonly vgroups: readonly {
    readonly vgId: number;
    readonly dnodes: readonly number[];
    readonly bytes: number;
  }[];
}

/** Tables that were logged for a vgroup after its change with the number `after`. */
interface Logged {
  readonly after: number;
  readonly bytes: number;
  readonly atMs: number;
}

/** The refusal of new tables for which a dnode has no memory. */
export class TableMemoryError extends TaosError {
  readonly dnodeId: number;
  readonly reason: string;

  constructor(dnodeId: number, reason: string) {
    super(ErrorCode.MND_TOO_MANY_TIMESERIES, undefined, { detail: reason });
    this.dnodeId = dnodeId;
    this.reason = reason;
  }
}

/** The memory that tables may hold on a dnode with this `memoryLimit`. */
export function tableAllowanceBytes(limitBytes: number): number {
  return Math.max(limitBytes * MIN_TABLES_SHARE, limitBytes * (1 - WORKING_SHARE) - SERVER_BYTES);
}

/**
 * Estimates the memory that tables take on each dnode, so that the mnode can refuse new tables
 * before it logs them. Afterwards it is too late, because vnodes must apply whatever is logged.
 *
 * A dnode's estimate is the sum of what its vnodes have reported, the tables that were logged for
 * them since and, if it hosts an mnode, the directory of all tables. A dnode that has not reported
 * its `memoryLimit` causes no refusal.
 */
export class TableMemory {
  readonly #sdb: { readonly state: SdbState };
  readonly #liveness: Pick<Liveness, 'of'>;
  readonly #clock: Pick<Clock, 'monotonic'>;
  /**
   * The recently logged tables by vgId, oldest first. A vnode's report may be a second old, and the
   * tables that are created in one second can take 100 MB.
   */
  readonly #logged = new Map<number, Logged[]>();
  /** By dnode id: its last measurement, plus the tables that were admitted since. */
  readonly #estimates = new Map<number, number>();
  #estimatedAtMs = -Infinity;

  constructor(
    sdb: { readonly state: SdbState },
    liveness: Pick<Liveness, 'of'>,
    clock: Pick<Clock, 'monotonic'>,
  ) {
    this.#sdb = sdb;
    this.#liveness = liveness;
    this.#clock = clock;
  }

  /** Returns the refusal of the first dnode on which the tables do not fit, if there is one. */
  refusalOf(demand: TableDemand): TableMemoryError | undefined {
    this.#expire();
    for (const [dnodeId, bytes] of this.#byDnode(demand)) {
      const { memoryLimitBytes: limitBytes } = this.#liveness.of(dnodeId);
      if (limitBytes === undefined) continue;
      const allowedBytes = tableAllowanceBytes(limitBytes);
      if ((this.#estimates.get(dnodeId) ?? Infinity) + bytes <= allowedBytes) continue;
      // Measure again before refusing: the cached estimate only grows, so it misses the memory that
      // a purge has freed.
      const heldBytes = this.#measure(dnodeId);
      this.#estimates.set(dnodeId, heldBytes);
      if (heldBytes + bytes <= allowedBytes) continue;
      const [held, allowed, limit] = [heldBytes, allowedBytes, limitBytes].map(toMiB);
      const reason = `no memory for new tables: those on dnode ${dnodeId} hold ${held} MiB, and its memoryLimit of ${limit} MiB allows them ${allowed}; raise memoryLimit, or drop and purge tables`;
      return new TableMemoryError(dnodeId, reason);
    }
    return undefined;
  }

  /** Counts tables that are logged next, before any other change. */
  add(demand: TableDemand): void {
    for (const [dnodeId, bytes] of this.#byDnode(demand)) {
      const estimate = this.#estimates.get(dnodeId);
      if (estimate !== undefined) this.#estimates.set(dnodeId, estimate + bytes);
    }
    const atMs = this.#clock.monotonic();
    for (const { vgId, bytes } of demand.vgroups) {
      const vgroup = this.#sdb.state.vgroups.find(vgId)?.vgroup;
      const logged = this.#logged.get(vgId) ?? [];
      logged.push({ after: vgroup === undefined ? 0 : lastChangeOf(vgroup), bytes, atMs });
      this.#logged.set(vgId, logged);
    }
  }

  #byDnode({ mnodeBytes, vgroups }: TableDemand): Map<number, number> {
    const byDnode = new Map<number, number>();
    for (const dnodeId of this.#sdb.state.mnodes.keys()) byDnode.set(dnodeId, mnodeBytes);
    for (const { dnodes, bytes } of vgroups)
      for (const dnodeId of dnodes) byDnode.set(dnodeId, (byDnode.get(dnodeId) ?? 0) + bytes);
    return byDnode;
  }

  #expire(): void {
    const now = this.#clock.monotonic();
    if (now - this.#estimatedAtMs < ESTIMATE_MS) return;
    this.#estimatedAtMs = now;
    this.#estimates.clear();
    for (const [vgId, logged] of this.#logged) {
      const firstRecent = logged.findIndex(({ atMs }) => now - atMs < UNREPORTED_MS);
      if (firstRecent < 0) this.#logged.delete(vgId);
      else logged.splice(0, firstRecent);
    }
  }

  #measure(dnodeId: number): number {
    const { mnodes, dbs, droppedContents, vgroups } = this.#sdb.state;
    const { vnodes } = this.#liveness.of(dnodeId);
    let bytes = 0;
    if (mnodes.has(dnodeId))
      for (const db of [...dbs.values(), ...droppedContents.values()]) bytes += directoryBytes(db);
    for (const { vgroup } of vgroups.on(dnodeId)) {
      const reported = vnodes.get(vgroup.vgId)?.tableMemory ?? { bytes: 0, lastChange: 0 };
      bytes += reported.bytes + this.#loggedAfter(vgroup.vgId, reported.lastChange);
    }
    return bytes;
  }

  #loggedAfter(vgId: number, change: number): number {
    const logged = this.#logged.get(vgId) ?? [];
    let bytes = 0;
    for (let at = logged.length - 1; at >= 0 && logged[at]!.after >= change; at--)
      bytes += logged[at]!.bytes;
    return bytes;
  }
}

/** What an mnode holds for the tables of a database. */
function directoryBytes({ tables, dropped, schemaByUid }: Contents): number {
  let sampled = 0;
  let sampledBytes = 0;
  for (const { schema } of schemaByUid.values()) {
    sampledBytes += schemaMemoryBytes(schema);
    if (++sampled === SAMPLED_SCHEMAS) break;
  }
  const schemaBytes = (schemaByUid.size * sampledBytes) / Math.max(1, sampled);
  return tables.byteSize + dropped.byteSize + schemaBytes;
}

function toMiB(bytes: number): number {
  return Math.round(bytes / MIB);
}
