/** Which background job comes next: retention, which makes room and writes nothing, before commit before compaction. */
import type { DbOptions } from '@tdnode/common';
import { planCompaction } from '../compact/plan.ts';
import type { StoreHealer } from '../heal/store-healer.ts';
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { Job } from './background.ts';
import {
  checksumJob,
  commitJob,
  compactionJob,
  retentionJob,
  type FrozenTable,
  type JobContext,
} from './jobs.ts';

/** Blocks of fewer rows than this share of a full one are worth merging. */
const SMALL_BLOCK_SHARE = 1 / 8;

/** What a plan is made from. Getters: the store as it is then. */
export interface PlannerHost {
  readonly context: JobContext;
  readonly healer: StoreHealer;
  readonly options: DbOptions;
  /** Files, by number, whose partition was removed for good. */
  readonly removable: readonly number[];
  /** Memory that may go into files now. */
  readonly committable: FrozenTable | undefined;
  /** Whether a drop is in memory that may yet be undone: no rewriting may leave out its rows. */
  readonly hasUndoableDrop: boolean;
}

/** See the head of this file. */
export class JobPlanner {
  readonly #host: PlannerHost;
  /** Partitions with a corrupt file: not compacted until it is salvaged or the store is opened again. */
  readonly #uncompactable = new Set<number>();
  /** Files whose checksum was made, or could not be. */
  readonly #summed = new Set<number>();
  /** Whether files came or went since compaction was last planned in vain. */
  #mayCompact = true;

  constructor(host: PlannerHost) {
    this.#host = host;
  }

  /** A corrupt segment was salvaged: its partition can be compacted again. */
  salvaged(): void {
    this.#uncompactable.clear();
  }

  /** Other files than before: compaction may have something to do again. */
  filesChanged(): void {
    this.#mayCompact = true;
  }

  next(onlyCommit: boolean): Job | undefined {
    const { committable, removable, context } = this.#host;
    if (removable.length > 0) return retentionJob(context, removable);
    if (committable !== undefined) return commitJob(context, committable);
    if (onlyCommit) return undefined;
    return this.#host.healer.nextJob() ?? this.#nextCompaction() ?? this.#nextChecksum();
  }

  /** Of a file that an older program wrote; each is tried once. */
  #nextChecksum(): Job | undefined {
    const { context } = this.#host;
    const { segments } = context.files.manifest;
    const entry = segments.find(({ info, seq }) => info.crc === 0 && !this.#summed.has(seq));
    const file = context.files.named.find((one) => one.entry.seq === entry?.seq);
    if (file === undefined) return undefined;
    this.#summed.add(file.entry.seq);
    return checksumJob(context, file, (error) => this.#host.healer.note(error));
  }

  #nextCompaction(): Job | undefined {
    const { context, options, hasUndoableDrop } = this.#host;
    // Where rows of a dropped table may come back, a commit has to be first.
    if (!this.#mayCompact || hasUndoableDrop) return undefined;
    const { files, blockRows } = context;
    const rules = { smallBlockRows: Math.max(options.minRows, blockRows * SMALL_BLOCK_SHARE) };
    const withHoles = (files.manifest.holes ?? []).map(({ partition }) => partition);
    const plan =
      this.#planCleaning() ??
      planCompaction(
        files.files.map(({ entry }) => entry),
        rules,
        new Set([...this.#uncompactable, ...withHoles]),
      );
    this.#mayCompact = plan !== undefined;
    if (plan === undefined) return undefined;
    const seqs = new Set(plan.map(({ seq }) => seq));
    const sources = files.files.filter((file) => seqs.has(file.entry.seq));
    return compactionJob(context, sources, (error) => {
      this.#uncompactable.add(plan[0]!.partition);
      this.#host.healer.note(error);
    });
  }

  /** A file that has deleted rows. */
  #planCleaning(): SegmentEntry[] | undefined {
    const { tombstones, files } = this.#host.context;
    const { committedVersion } = files.manifest;
    const file = files.files.find(
      ({ entry }) =>
        tombstones.touches(entry, committedVersion) && !this.#uncompactable.has(entry.partition),
    );
    return file === undefined ? undefined : [file.entry];
  }
}
