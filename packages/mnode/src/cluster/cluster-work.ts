import type {
  DnodeOperations,
  DnodeWork,
  ListedConnection,
  ListedQuery,
  UserWrites,
} from '@tdnode/contracts';

/** Exceeds the range of a dnode's local connection ids, which wrap around. */
const IDS_PER_DNODE = 1_000_000;

interface QueryUsage {
  readonly memoryBytes: number;
  readonly cpuMs: number;
  readonly waitsFor?: string | undefined;
}

const NO_USAGE: QueryUsage = { memoryBytes: 0, cpuMs: 0 };

/** A running query. */
export type ClusterQuery = ListedQuery & { readonly usage: QueryUsage };

/**
 * Lists and kills connections and queries across the cluster, for `show connections`,
 * `show queries` and `kill`. Each coordinator tracks its own connections and queries, and is asked
 * for them on demand.
 *
 * A cluster-wide connection id encodes its dnode (dnode 1 starts at 1, dnode 2 at 1,000,001), so it
 * does not depend on which mnode leads.
 */
export class ClusterWork {
  readonly #operations: (dnodeId: number) => DnodeOperations;
  readonly #dnodeIds: () => readonly number[];

  /** `dnodeIds` returns the online dnodes. */
  constructor(operations: (dnodeId: number) => DnodeOperations, dnodeIds: () => readonly number[]) {
    this.#operations = operations;
    this.#dnodeIds = dnodeIds;
  }

  /** Lists all connections, with cluster-wide ids. */
  async connections(): Promise<ListedConnection[]> {
    const lists = await this.#collect();
    return lists.flatMap(({ dnodeId, work }) =>
      work.connections.map((one) => ({ ...one, id: clusterWideId(dnodeId, one.id) })),
    );
  }

  /** Lists all queries, with cluster-wide connection ids and their usage on all dnodes. */
  async queries(): Promise<ClusterQuery[]> {
    const lists = await this.#collect();
    const totals = new Map<number | undefined, QueryUsage>();
    for (const { id, memoryBytes, cpuMs, waitsFor } of lists.flatMap(
      ({ work }) => work.accounts ?? [],
    )) {
      const sum = totals.get(id) ?? NO_USAGE;
      totals.set(id, {
        memoryBytes: sum.memoryBytes + memoryBytes,
        cpuMs: sum.cpuMs + cpuMs,
        waitsFor: sum.waitsFor ?? waitsFor,
      });
    }
    return lists.flatMap(({ dnodeId, work }) =>
      work.queries.map((one) => ({
        ...one,
        connectionId: clusterWideId(dnodeId, one.connectionId),
        usage: totals.get(one.account) ?? NO_USAGE,
      })),
    );
  }

  /** By user, the sums of what all threads of the online dnodes have counted. */
  async writes(): Promise<Map<string, UserWrites>> {
    const lists = await this.#collect();
    const totals = new Map<string, UserWrites>();
    for (const counts of lists.flatMap(({ work }) => work.writes ?? [])) {
      const before = totals.get(counts.user);
      totals.set(counts.user, before === undefined ? counts : sumOfWrites(before, counts));
    }
    return totals;
  }

  /**
   * Ends a connection, or one of its queries. Returns false for an unknown id, and throws if its
   * dnode does not respond.
   */
  async kill(id: number, query: number | undefined): Promise<boolean> {
    const dnodeId = Math.floor(id / IDS_PER_DNODE) + 1;
    if (!this.#dnodeIds().includes(dnodeId)) return false;
    return this.#operations(dnodeId).kill({ connectionId: id % IDS_PER_DNODE, query });
  }

  /** Queries all online dnodes, skipping those that do not respond. */
  async #collect(): Promise<{ readonly dnodeId: number; readonly work: DnodeWork }[]> {
    const ids = this.#dnodeIds();
    const responses = await Promise.allSettled(ids.map((id) => this.#operations(id).work()));
    return ids.flatMap((dnodeId, i) => {
      const response = responses[i]!;
      return response.status === 'fulfilled' ? [{ dnodeId, work: response.value }] : [];
    });
  }
}

function sumOfWrites(one: UserWrites, other: UserWrites): UserWrites {
  return {
    user: one.user,
    writes: one.writes + other.writes,
    failedWrites: one.failedWrites + other.failedWrites,
    rows: one.rows + other.rows,
    refusedRows: one.refusedRows + other.refusedRows,
  };
}

function clusterWideId(dnodeId: number, id: number): number {
  return (dnodeId - 1) * IDS_PER_DNODE + id;
}

/** A stub for a dnode that has no connections or queries. */
export const noOperations: DnodeOperations = {
  work: async () => ({ connections: [], queries: [] }),
  kill: async () => false,
  setVariable: async () => undefined,
};
