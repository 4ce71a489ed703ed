/** The names and statuses of inflows. Both are derived, so the inflows of release 0.3.0 have them too. */
import { createHash } from 'node:crypto';
import { inflowSenderOf, type Inflow, type InflowSender } from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';

/** A running pipe saves its progress far more often. */
export const LIVE_MS = 60_000;
const LABEL_LENGTH = 20;
const HASH_LENGTH = 6;

/** A stored inflow and its sender. */
export interface InflowEntry extends InflowSender {
  readonly key: string;
  readonly inflow: Inflow;
}

/** What `show inflows` and the metrics say of an inflow. */
export interface InflowView extends InflowEntry {
  readonly name: string;
  readonly db: string;
  readonly status: 'running' | 'degraded' | 'silent' | 'paused';
  readonly detail: string;
  /** Ms since 1970, or 0. */
  readonly lastContact: number;
  /** NaN if the sender reports none. */
  readonly lagMs: number;
}

/** Every request of a pipe reads all entries of its database, so a key is parsed once per record. */
const entries = new WeakMap<Inflow, InflowEntry>();

/** The inflows of one database. */
export function inflowsOf(db: DbState): InflowEntry[] {
  return Array.from(db.feed.inflows, ([key, inflow]) => {
    let entry = entries.get(inflow);
    if (entry?.key !== key) entries.set(inflow, (entry = { ...inflowSenderOf(key), key, inflow }));
    return entry;
  });
}

/** The inflows of all databases. */
export function inflowViews(context: Context): InflowView[] {
  const now = context.clock.now();
  return [...stateOf(context).dbs.values()].flatMap((db) => {
    const all = inflowsOf(db);
    const paused = new Set(all.filter(({ inflow }) => inflow.isPaused).map(({ id }) => id));
    return all.map((entry): InflowView => {
      const { savedAt, lagMs = NaN } = entry.inflow;
      return {
        ...entry,
        name: inflowName(db.name, entry),
        db: db.name,
        ...(paused.has(entry.id) ? { status: 'paused', detail: '' } : statusOf(entry.inflow, now)),
        lastContact: lastContactOf(entry.inflow),
        // Nothing is known of what the source has received since its report.
        lagMs: Math.round(lagMs + Math.max(0, now - savedAt)),
      };
    });
  });
}

/** Such as `north_k3f9x2`: the prefix or the pipe's name, and a hash. It needs no quotes. */
export function inflowName(db: string, { key, prefix, pipe }: InflowEntry): string {
  const words =
    (prefix || pipe)
      .slice(0, LABEL_LENGTH)
      .toLowerCase()
      .match(/[a-z0-9]+/g) ?? [];
  const label = /^[a-z]/.test(words[0] ?? '') ? words : ['in', ...words];
  const hash = createHash('sha256').update(`${db} ${key}`).digest().readBigUInt64BE();
  return [...label, hash.toString(36).slice(-HASH_LENGTH)].join('_');
}

/** Ms since 1970, or 0. */
export function lastContactOf({ savedAt, contact }: Inflow): number {
  return Math.max(savedAt, contact?.at ?? 0);
}

function statusOf(inflow: Inflow, now: number): Pick<InflowView, 'status' | 'detail'> {
  const { savedAt, problem = '', lagMs } = inflow;
  if (now - lastContactOf(inflow) >= LIVE_MS) return { status: 'silent', detail: problem };
  if (now - savedAt >= LIVE_MS)
    return {
      status: 'degraded',
      detail: 'the sender is in contact, but saves no progress: see its show pipes',
    };
  if (problem !== '') return { status: 'degraded', detail: problem };
  const detail = lagMs === undefined ? 'the sender reports neither lag nor problems' : '';
  return { status: 'running', detail };
}
