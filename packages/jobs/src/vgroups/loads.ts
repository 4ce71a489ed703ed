/** The measured load of vgroups, from the status reports of their leaders. */
import type { VnodeReport } from '@tdnode/contracts';
import {
  allVgroups,
  leaderOf,
  shownVgroups,
  type ClusterView,
  type DbState,
  type VgroupState,
} from '@tdnode/mnode';
import type { VgroupLoad } from './load-plan.ts';

/** The write rate is averaged over about this long, ms. */
const RATE_WINDOW_MS = 30_000;

interface Sample {
  readonly rows: number;
  readonly replicaId: number;
  /** Rows and time, both decayed. */
  readonly written: number;
  readonly elapsedMs: number;
}

/** Write rates are estimated from the growth of row counts, so rows that replace others may be missed. */
export class Loads {
  readonly #view: ClusterView;
  #samples = new Map<number, Sample>();
  #sampledAt = 0;

  constructor(view: ClusterView) {
    this.#view = view;
  }

  /** Call about once a second, with the monotonic time. */
  sample(now: number): void {
    const passed = now - this.#sampledAt;
    const decay = Math.exp(-passed / RATE_WINDOW_MS);
    const samples = new Map<number, Sample>();
    for (const { vgroup } of allVgroups(this.#view.state)) {
      const report = this.#reportOf(vgroup);
      if (report === undefined) continue;
      const { rows, replicaId } = report;
      const before = this.#samples.get(vgroup.vgId);
      const isSame = before?.replicaId === replicaId;
      samples.set(vgroup.vgId, {
        rows,
        replicaId,
        written: (before?.written ?? 0) * decay + (isSame ? Math.max(0, rows - before.rows) : 0),
        elapsedMs: (before?.elapsedMs ?? 0) * decay + (isSame ? passed : 0),
      });
    }
    this.#samples = samples;
    this.#sampledAt = now;
  }

  /** Returns the loads of a database's vgroups as reported. */
  of(db: DbState): VgroupLoad[] {
    return shownVgroups(db).map((vgroup) => {
      const { vgId, replicas, tables } = vgroup;
      const { written = 0, elapsedMs = 0 } = this.#samples.get(vgId) ?? {};
      const rowsPerSecond = elapsedMs === 0 ? 0 : Math.round((written * 1000) / elapsedMs);
      return { vgId, replicas, tables, rowsPerSecond, bytes: this.#reportOf(vgroup)?.storage ?? 0 };
    });
  }

  /**
   * Returns the loads to plan with. After a split, bytes count twice until the cleanup and rates
   * are outdated, so only tables count.
   */
  forPlanning(db: DbState): VgroupLoad[] {
    const isSettled = db.vgroups.every(
      ({ marks }) => !marks.hasMovedTables && !marks.needsCompaction,
    );
    const loads = this.of(db);
    if (!isSettled) return loads.map((load) => ({ ...load, bytes: 0, rowsPerSecond: 0 }));
    // Sizes are meaningless while some vgroup has not flushed yet.
    const hasSizes = loads.every(({ bytes }) => bytes > 0);
    return hasSizes ? loads : loads.map((load) => ({ ...load, bytes: 0 }));
  }

  #reportOf(vgroup: VgroupState): VnodeReport | undefined {
    const leader = leaderOf(this.#view, vgroup)?.dnodeId;
    return leader === undefined
      ? undefined
      : this.#view.liveness.of(leader).vnodes.get(vgroup.vgId);
  }
}
