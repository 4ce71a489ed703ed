/** The cluster as the event stream tells it (docs/protocol/events.md): a whole state, then changes of entries. Pure. */

/** A running taosd. */
export interface Dnode {
  readonly endPoint: string;
  readonly status: 'ready' | 'offline' | 'dropping';
  /** Why it is not ready, as `show dnodes` says it; '': it is. */
  readonly reason: string;
  readonly role: 'any' | 'mnode' | 'vnode';
  /** Role of its mnode; '': it has none. */
  readonly mnode: string;
  /** The corrupt files of its mnode and what is done about them; '' or omitted: none. */
  readonly mnodeDamage?: string;
  readonly cores: number;
  /** Percent. */
  readonly cpu: number;
  readonly memory: number;
  readonly disk: number;
  /** ms since 1970. */
  readonly created: number;
}

/** One replica of a shard. */
export interface Vnode {
  readonly vgId: number;
  readonly dnode: number;
  readonly db: string;
  readonly role: 'master' | 'slave' | 'syncing' | 'unsynced' | 'offline';
  readonly tables: number;
  readonly rows: number;
  readonly bytes: number;
  readonly version: number;
  /** Versions behind its master. */
  readonly lag: number;
  /** Whether it comes to this dnode or goes from it. */
  readonly move: '' | 'in' | 'out';
  /** Its damaged files and what is done about them; '': none. */
  readonly damage: string;
}

/** The dnode that this page talks to, and for whom. */
export interface Here {
  readonly id: number;
  readonly version: string;
  /** TDnode's release and commit. */
  readonly release: string;
  readonly user: string;
  readonly privilege: 'super' | 'writable' | 'readable';
  /** Why the mnode does not answer; '': it does. */
  readonly trouble: string;
}

/** What `show databases` says of one; more for root than for others. */
export type Database = Readonly<Record<string, string | number | null>>;

/** Statements of one kind that this dnode ran since its start. */
export interface StatementCounts {
  readonly succeeded: number;
  readonly failed: number;
  readonly rows: number;
  readonly seconds: number;
  /** Statements up to each latency bound, cumulated. */
  readonly buckets: readonly number[];
}

/** One part of this dnode's memory, or the total. */
export interface MemoryPart {
  readonly bytes: number;
  readonly limit?: number;
}

/** All collections, by the names of the protocol. */
export interface ClusterState {
  readonly here: Readonly<Record<string, Here>>;
  readonly dnodes: Readonly<Record<string, Dnode>>;
  readonly databases: Readonly<Record<string, Database>>;
  readonly vnodes: Readonly<Record<string, Vnode>>;
  readonly statements: Readonly<Record<string, StatementCounts>>;
  /** Both are omitted by older dnodes. */
  readonly memory?: Readonly<Record<string, MemoryPart>>;
  readonly compaction?: Readonly<Record<string, { readonly bytes: number }>>;
}

/** A line of the stream. */
export interface Message {
  readonly n: number;
  /** The server's clock, ms. */
  readonly at: number;
  readonly state?: ClusterState;
  readonly set?: Partial<ClusterState>;
  readonly drop?: Partial<Record<keyof ClusterState, readonly string[]>>;
}

/** The state after a message. Collections that did not change stay the same objects. */
export function applyMessage(before: ClusterState | undefined, message: Message): ClusterState {
  if (message.state !== undefined) return message.state;
  if (before === undefined) throw new Error('a change came before the state');
  const after: Record<string, Record<string, unknown>> = { ...before };
  for (const [name, entries] of Object.entries(message.set ?? {}))
    after[name] = { ...after[name], ...entries };
  for (const [name, keys] of Object.entries(message.drop ?? {})) {
    const kept = { ...after[name] };
    for (const key of keys) delete kept[key];
    after[name] = kept;
  }
  return after as unknown as ClusterState;
}
