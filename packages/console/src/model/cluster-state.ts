/**
 * The cluster state from the event stream (docs/internals/protocols/events.md): a full snapshot,
 * then per-entry updates. Pure.
 */

/** A running taosd. */
export interface Dnode {
  readonly endPoint: string;
  readonly status: 'ready' | 'degraded' | 'offline' | 'dropping';
  /** Why it is not ready, as in `show dnodes`; '' if it is ready. */
  readonly reason: string;
  readonly role: 'any' | 'mnode' | 'vnode';
  /** '' or omitted if it has none. */
  readonly zone?: string;
  readonly isDrained?: boolean;
  /** Role of its mnode; '' if it has none. */
  readonly mnode: Vnode['role'] | '';
  /** Its mnode's corrupt files and their repair status; '' or omitted if there are none. */
  readonly mnodeDamage?: string;
  readonly cores: number;
  /** Percent. */
  readonly cpu: number;
  readonly memory: number;
  readonly disk: number;
  /** Unix time in ms. */
  readonly created: number;
}

/** The disk of one `dataDir`. */
export interface Disk {
  readonly dnode: number;
  readonly folder: string;
  readonly state: 'ok' | 'full' | 'failed' | 'stalled' | 'unknown';
  readonly reason: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly errors: number;
  readonly syncMs: number;
}

/** Another dnode, as the connected one sees it. */
export interface Peer {
  readonly endPoint: string;
  readonly isReachable: boolean;
}

/** One replica of a vgroup. */
export interface Vnode {
  readonly vgId: number;
  readonly dnode: number;
  readonly db: string;
  readonly role: 'master' | 'slave' | 'syncing' | 'unsynced' | 'offline';
  readonly tables: number;
  /** In files and memtables, including the overwritten, deleted and expired rows that are still there. */
  readonly rows: number;
  readonly bytes: number;
  readonly version: number;
  /** Versions behind its leader. */
  readonly lag: number;
  /** Whether it is moving to or from this dnode. */
  readonly move: '' | 'in' | 'out';
  /** Its corrupt files and their repair status; '' if there are none. */
  readonly damage: string;
}

/** The dnode that this page is connected to, and the logged-in user. */
export interface ConnectedDnode {
  readonly id: number;
  readonly version: string;
  /** TDnode's release and commit. */
  readonly release: string;
  readonly user: string;
  readonly privilege: 'super' | 'writable' | 'readable';
  /** Why the mnode is unreachable; '' if it is reachable. */
  readonly trouble: string;
  /** With `trouble`: when the mnode last responded, in Unix ms; 0 if it never did. */
  readonly listedAt?: number;
}

/** A row of `show databases`. Root sees more columns than other users. */
export type Database = Readonly<Record<string, string | number | null>>;

/** Statements of one kind that this dnode ran since its start. */
export interface StatementCounts {
  readonly succeeded: number;
  readonly failed: number;
  readonly rows: number;
  readonly seconds: number;
  /** Cumulative counts per latency bucket. */
  readonly buckets: readonly number[];
}

/** One part of this dnode's memory, or the total. */
export interface MemoryPart {
  readonly bytes: number;
  readonly limit?: number;
}

/** All collections, under their protocol names. */
export interface ClusterState {
  readonly here: Readonly<Record<string, ConnectedDnode>>;
  readonly dnodes: Readonly<Record<string, Dnode>>;
  readonly databases: Readonly<Record<string, Database>>;
  readonly vnodes: Readonly<Record<string, Vnode>>;
  readonly statements: Readonly<Record<string, StatementCounts>>;
  readonly disks: Readonly<Record<string, Disk>>;
  readonly peers: Readonly<Record<string, Peer>>;
  readonly memory: Readonly<Record<string, MemoryPart>>;
  readonly compaction: Readonly<Record<string, { readonly bytes: number }>>;
}

/** A line of the stream. */
export interface Message {
  readonly n: number;
  /** Server time in ms. */
  readonly at: number;
  readonly state?: ClusterState;
  readonly set?: Partial<ClusterState>;
  readonly drop?: Partial<Record<keyof ClusterState, readonly string[]>>;
}

/** Returns the state after a message. Unchanged collections keep their identity. */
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

/** The database that the monitor writes. */
export const MONITOR_DB = 'log';

/** False for the databases that the server creates for itself. */
export function isUserDatabase(name: string): boolean {
  return name !== MONITOR_DB && name !== 'mqtt_log';
}
