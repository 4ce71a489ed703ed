/**
 * Passes the statistics of all of an engine's vnodes to the main thread. Cloning them costs more than
 * comparing them, so only those that have changed since the last call are sent.
 */
import type { TaosError, VgId } from '@tdnode/common';
import type { VnodeStats } from '@tdnode/contracts';
import type { StatsChanges } from './engine-calls.ts';
import { fromWire, toWire } from './protocol.ts';

/** Each vnode's statistics, or the reason why it is not open. Unchanged ones stay the same object. */
export type EngineStats = ReadonlyMap<VgId, VnodeStats | TaosError>;

/** The engine's end. */
export class SentStats {
  #sent = new Map<VgId, VnodeStats>();

  /** `read` throws for a vnode that is not open. */
  changes(vgIds: Iterable<VgId>, read: (vgId: VgId) => VnodeStats): StatsChanges {
    const changes: StatsChanges = { unchanged: [], changed: new Map(), failed: new Map() };
    const before = this.#sent;
    this.#sent = new Map();
    for (const vgId of vgIds) {
      try {
        const stats = read(vgId);
        const old = before.get(vgId);
        if (old !== undefined && isSameData(stats, old)) {
          changes.unchanged.push(vgId);
          this.#sent.set(vgId, old);
        } else {
          changes.changed.set(vgId, stats);
          this.#sent.set(vgId, stats);
        }
      } catch (error) {
        changes.failed.set(vgId, toWire(error));
      }
    }
    return changes;
  }
}

/** The main thread's end. It must apply every response, in order. */
export function applyStatsChanges(before: EngineStats, changes: StatsChanges): EngineStats {
  const stats = new Map<VgId, VnodeStats | TaosError>(changes.changed);
  for (const vgId of changes.unchanged) stats.set(vgId, before.get(vgId)!);
  for (const [vgId, error] of changes.failed) stats.set(vgId, fromWire(error));
  return stats;
}

/** Compares plain objects and arrays by their contents. */
function isSameData(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (!isRecord(a) || !isRecord(b)) return false;
  let keys = 0;
  for (const key in a) {
    if (!isSameData(a[key], b[key])) return false;
    keys++;
  }
  return keys === Object.keys(b).length;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
