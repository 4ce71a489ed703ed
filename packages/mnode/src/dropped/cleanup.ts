/**
 * Frees the space that splits, purges and partial restores leave: it drops moved tables after
 * `splitGrace`, and compacts vgroups. A vgroup's marks, which are flags in the sdb, say which of
 * the two it needs.
 */
import type { VgId } from '@tdnode/common';
import { encodeChanges, type VgroupMarks } from '@tdnode/contracts';
import { allVgroups, findVgroup, type VgroupPlace } from '../cluster/view.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { changeRecord, marksRecord } from '../delivery/marks.ts';
import type { VgroupState } from '../sdb/db-state.ts';
import { pipesOf } from '../pipes/removals.ts';
import { feedKeepOf } from '../sdb/feed-state.ts';

/**
 * This leader's progress on a vgroup. It is keyed by the vgroup's `marks` object, so any change of
 * the marks restarts it.
 */
interface Progress {
  /** When this leader first saw these marks, in monotonic ms. The grace period counts from here. */
  readonly seenAt: number;
  /** The version that the replicas flush before they compact. */
  version?: number;
}

/** Runs the cleanup from the persisted marks alone, so that a new leader continues it. */
export class Cleanup {
  readonly #context: Context;
  readonly #progress = new WeakMap<VgroupMarks, Progress>();

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Advances each marked vgroup by one step. Continues after a failure, and throws the first error
   * at the end.
   */
  async step(): Promise<void> {
    const failures: unknown[] = [];
    const marked = [...allVgroups(stateOf(this.#context))]
      .filter(({ vgroup: { marks } }) => marks.hasMovedTables || marks.needsCompaction)
      .map(({ vgroup }) => vgroup.vgId);
    for (const vgId of marked) {
      const place = findVgroup(stateOf(this.#context), vgId);
      if (place !== undefined)
        await this.#stepOne(place).catch((error: unknown) => failures.push(error));
    }
    if (failures.length > 0) throw failures[0];
  }

  async #stepOne(place: VgroupPlace): Promise<void> {
    const context = this.#context;
    const { vgroup } = place;
    const { marks } = vgroup;
    const now = context.clock.monotonic();
    const progress = this.#progress.get(marks) ?? { seenAt: now };
    this.#progress.set(marks, progress);
    if (marks.hasMovedTables && now - progress.seenAt >= this.#graceOf(place)) {
      await commit(context, [
        marksRecord(place, { hasMovedTables: false, needsCompaction: true }),
        changeRecord(place, { kind: 'purgeMoved', upTo: marks.lastSplit }),
      ]);
    } else if (marks.needsCompaction && (await this.#isCompacted(vgroup, progress))) {
      const isUnchanged = findVgroup(stateOf(context), vgroup.vgId)?.vgroup.marks === marks;
      if (isUnchanged) await commit(context, [marksRecord(place, { needsCompaction: false })]);
    }
  }

  /**
   * Returns how long a vgroup keeps the tables that a split has moved. Subscribers and pipes need
   * their names and tags for as long as the WAL has their rows.
   */
  #graceOf({ db }: VgroupPlace): number {
    const { splitGraceMs, feedKeep } = this.#context.config;
    const isRead = db.feed.topics.size > 0 || pipesOf(db).length > 0;
    return Math.max(splitGraceMs, isRead ? (feedKeepOf(db.feed, feedKeep)?.ms ?? 0) : 0);
  }

  /**
   * Starts or polls the compaction on each online replica, and returns whether all replicas are
   * done.
   */
  async #isCompacted(vgroup: VgroupState, progress: Progress): Promise<boolean> {
    const { vnodes, sender, cluster } = this.#context;
    const vgId = vgroup.vgId as VgId;
    if (progress.version === undefined) {
      if ((await sender.catchUp([vgroup])).length > 0) return false;
      progress.version = (await vnodes.write(vgId, 'change', encodeChanges([]))).version;
    }
    const { version } = progress;
    let isDone = true;
    for (const dnodeId of vgroup.replicas) {
      const request = { vgId, dnodeId, version, compacts: true };
      const progress = cluster.liveness.isOnline(dnodeId) ? await vnodes.flush(request) : undefined;
      isDone &&= progress?.kind === 'done';
    }
    return isDone;
  }
}
