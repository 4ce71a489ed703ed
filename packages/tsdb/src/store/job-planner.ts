import { hasReadableIndex, salvageJob } from '../heal/salvage.ts';
import type { Job } from './background.ts';
import { CompactionPlanner, type CompactionHost, type NextRewrite } from './compaction-planner.ts';
import { checksumJob, flushJob, retentionJob, type FrozenMemtable } from './jobs.ts';

/** The planner's inputs. They are getters that reflect the store's current state. */
export interface PlannerHost extends CompactionHost {
  /** The `seq` of each file whose partition's expiry can no longer be rolled back. */
  readonly removable: readonly number[];
  /** The frozen memtable, if it may be flushed now. */
  readonly flushable: FrozenMemtable | undefined;
}

/**
 * Chooses the next background job, in this order: retention (which frees space and writes no
 * segments), flush, healing, compaction, and missing checksums.
 */
export class JobPlanner {
  readonly compactions: CompactionPlanner;
  readonly #host: PlannerHost;
  /** Files whose checksum job has been started. */
  readonly #checksummed = new Set<number>();

  constructor(host: PlannerHost) {
    this.#host = host;
    this.compactions = new CompactionPlanner(host);
  }

  next(onlyFlush: boolean): Job | undefined {
    const { flushable, removable, context } = this.#host;
    if (removable.length > 0) return retentionJob(context, removable);
    if (flushable !== undefined) return flushJob(context, flushable);
    if (onlyFlush) return undefined;
    return this.#host.healer.manifestRepair() ?? this.#nextRewrite() ?? this.#nextChecksum();
  }

  /**
   * Computes the missing checksum of a file that an older release wrote. Each file is tried once.
   */
  #nextChecksum(): Job | undefined {
    const { context } = this.#host;
    const { segments } = context.files.manifest;
    const entry = segments.find(({ info, seq }) => info.crc === 0 && !this.#checksummed.has(seq));
    const file = context.files.allFiles.find((one) => one.entry.seq === entry?.seq);
    if (file === undefined) return undefined;
    this.#checksummed.add(file.entry.seq);
    return checksumJob(context, file, (error) => this.#host.healer.reportCorruption(error));
  }

  /** A salvage that does not fit lets compactions go first, since they may free space. */
  #nextRewrite(): Job | undefined {
    const salvage = this.#nextSalvage();
    if (salvage.kind === 'ready') return salvage.job;
    const compaction = this.compactions.next();
    if (compaction.kind === 'ready') return compaction.job;
    if (salvage.kind === 'idle' && compaction.kind === 'idle') {
      const bytes = Math.min(salvage.bytes, compaction.bytes);
      this.#host.room.waitFor(bytes === Infinity ? 0 : bytes);
    }
    return undefined;
  }

  #nextSalvage(): NextRewrite {
    const { context, healer, room } = this.#host;
    let bytes = Infinity;
    for (const file of healer.filesToSalvage) {
      const newJob = (): Job =>
        salvageJob(context, file, (error) => healer.reportCorruption(error));
      const need = room.needOf(file.entry);
      const roomBytes = room.bytes;
      if (need <= roomBytes && !room.isPaused(file.entry, roomBytes))
        return { kind: 'ready', job: room.reserving(newJob(), [file.entry], roomBytes) };
      // A file with an unreadable index needs no room, because its salvage writes nothing.
      if (!hasReadableIndex(file)) return { kind: 'ready', job: newJob() };
      bytes = Math.min(bytes, need);
    }
    return { kind: 'idle', bytes };
  }
}
