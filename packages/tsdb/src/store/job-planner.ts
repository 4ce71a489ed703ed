import { CorruptionError } from '@tdnode/common';
import { hasShortBlocks, planCompactions, planFullCompaction } from '../compact/plan.ts';
import type { StoreHealer } from '../heal/store-healer.ts';
import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentEntry } from '../manifest/manifest.ts';
import { readFooter } from '../segment/footer.ts';
import type { Job } from './background.ts';
import {
  checksumJob,
  flushJob,
  compactionJob,
  retentionJob,
  type FrozenMemtable,
  type JobContext,
} from './jobs.ts';

/** The number of footers to read per step. */
const FOOTERS_AT_ONCE = 64;

/**
 * Compaction is behind when a plan has this many files, a few more than the 16 that trigger one for
 * files with long blocks.
 */
const BEHIND_FILES = 18;

/** The planner's inputs. They are getters that reflect the store's current state. */
export interface PlannerHost {
  readonly context: JobContext;
  readonly healer: StoreHealer;
  /** The `seq` of each file whose partition's expiry can no longer be rolled back. */
  readonly removable: readonly number[];
  /** The frozen memtable, if it may be flushed now. */
  readonly flushable: FrozenMemtable | undefined;
  /**
   * Whether an unflushed drop may still be rolled back. If so, no compaction starts, because it
   * would omit the table's rows.
   */
  readonly hasUndoableDrop: boolean;
}

/**
 * Chooses the next background job, in this order: retention (which frees space and writes no
 * segments), flush, healing, compaction, and missing checksums.
 */
export class JobPlanner {
  readonly #host: PlannerHost;
  /**
   * Partitions in which a compaction met a corrupt file. They are not compacted until a salvage (a
   * rewrite of a corrupt file's readable rows) has finished or the store is reopened.
   */
  readonly #uncompactable = new Set<number>();
  /** Files whose checksum job has been started. */
  readonly #checksummed = new Set<number>();
  /** The compactions that are due, and the files that they were planned for. */
  #planned: { readonly files: FileSet; readonly plans: readonly SegmentEntry[][] } | undefined;
  /** Files with a lower `seq` are to be rewritten because of `compactAll`. */
  #requestedBelow = 0;
  /**
   * By `seq`: the files whose format has been read, and those among them that are to be rewritten
   * in format 2.
   */
  readonly #formatChecked = new Set<number>();
  readonly #oldFormat = new Set<number>();
  #knowsFormats = false;

  constructor(host: PlannerHost) {
    this.#host = host;
  }

  /** Called after a corrupt segment was salvaged. Allows all partitions to be compacted again. */
  onSalvaged(): void {
    this.#uncompactable.clear();
    this.#planned = undefined;
  }

  /** Called when the set of files has changed. Invalidates the cached plans. */
  filesChanged(): void {
    if (!this.hasRequestedCompaction) this.#requestedBelow = 0;
    this.#planned = undefined;
  }

  /** Requests a rewrite of all current files. */
  compactAll(): void {
    this.#requestedBelow = this.#host.context.nextSeq;
    this.#planned = undefined;
  }

  /** Whether files remain that `compactAll` is to rewrite. */
  get hasRequestedCompaction(): boolean {
    return this.#requestedBelow > 0 && this.#planRequested().length > 0;
  }

  /** Bytes of the files that are to be rewritten, for any reason. */
  get backlogBytes(): number {
    const files = new Set(this.#plans.flat());
    return [...files].reduce((sum, { info }) => sum + info.sizeBytes, 0);
  }

  /** Whether files pile up faster than they are merged. */
  get isCompactionBehind(): boolean {
    return this.#plans.some((plan) => plan.length >= BEHIND_FILES);
  }

  next(onlyFlush: boolean): Job | undefined {
    const { flushable, removable, context } = this.#host;
    if (removable.length > 0) return retentionJob(context, removable);
    if (flushable !== undefined) return flushJob(context, flushable);
    if (onlyFlush) return undefined;
    return this.#host.healer.nextJob() ?? this.#nextCompaction() ?? this.#nextChecksum();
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

  #nextCompaction(): Job | undefined {
    const { context, hasUndoableDrop } = this.#host;
    if (!this.#knowsFormats && context.format >= 2) this.#findOldFormatFiles();
    // A dropped table may come back in a rollback, so wait until the drop is flushed.
    if (hasUndoableDrop) return undefined;
    const [plan] = this.#plans;
    if (plan === undefined) return undefined;
    const seqs = new Set(plan.map(({ seq }) => seq));
    const sources = context.files.files.filter((file) => seqs.has(file.entry.seq));
    return compactionJob(context, sources, (error) => {
      this.#uncompactable.add(plan[0]!.partition);
      this.#planned = undefined;
      this.#host.healer.reportCorruption(error);
    });
  }

  /** All pending compactions, most urgent first. Each plan lists the files to merge into one. */
  get #plans(): readonly SegmentEntry[][] {
    const { files } = this.#host.context;
    if (this.#planned?.files !== files) this.#planned = { files, plans: this.#plan() };
    return this.#planned.plans;
  }

  #plan(): SegmentEntry[][] {
    const { files, sizes } = this.#host.context;
    const entries = files.files
      .map(({ entry }) => entry)
      .filter(({ partition }) => !this.#uncompactable.has(partition));
    const mergeable = this.#mergeable();
    return [
      ...this.#planRequested(),
      ...entries.filter((entry) => files.tombstones.affects(entry)).map((one) => [one]),
      ...planCompactions(mergeable, sizes),
      ...mergeable.filter(({ seq }) => this.#oldFormat.has(seq)).map((one) => [one]),
    ];
  }

  #planRequested(): SegmentEntry[][] {
    return this.#requestedBelow === 0
      ? []
      : planFullCompaction(this.#mergeable(), this.#requestedBelow);
  }

  /**
   * The files of partitions that have neither corrupt files nor holes (ranges of rows lost to
   * corruption).
   */
  #mergeable(): SegmentEntry[] {
    const { files } = this.#host.context;
    const withHoles = new Set((files.manifest.holes ?? []).map(({ partition }) => partition));
    return files.files
      .map(({ entry }) => entry)
      .filter(({ partition }) => !this.#uncompactable.has(partition) && !withHoles.has(partition));
  }

  /**
   * Finds the files of format 1 that format 2 would make smaller by putting several tables in a
   * block. Reads a few footers at each call.
   */
  #findOldFormatFiles(): void {
    const { files, sizes } = this.#host.context;
    const unknown = files.files.filter(
      ({ entry }) => !this.#formatChecked.has(entry.seq) && hasShortBlocks(entry, sizes),
    );
    this.#knowsFormats = unknown.length <= FOOTERS_AT_ONCE;
    for (const file of unknown.slice(0, FOOTERS_AT_ONCE)) {
      this.#formatChecked.add(file.entry.seq);
      try {
        if (readFooter(file).format !== 1) continue;
        this.#oldFormat.add(file.entry.seq);
        this.#planned = undefined;
      } catch (error) {
        if (!(error instanceof CorruptionError)) throw error;
        this.#host.healer.reportCorruption(error);
      }
    }
  }
}
