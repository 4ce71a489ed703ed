/** Which background job comes next: retention, which makes room and writes nothing, before commit before compaction. */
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
  type FrozenTable,
  type JobContext,
} from './jobs.ts';

/** Footers that are read in one step. */
const FOOTERS_AT_ONCE = 64;

/** More than a merge begins with. */
const BEHIND_FILES = 18;

/** What a plan is made from. Getters: the store as it is then. */
export interface PlannerHost {
  readonly context: JobContext;
  readonly healer: StoreHealer;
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
  /** The compactions that are due, and the files that they were planned for. */
  #planned: { readonly files: FileSet; readonly plans: readonly SegmentEntry[][] } | undefined;
  /** Files with lower numbers are to be rewritten on request. */
  #requestedBelow = 0;
  /** Files, by number, whose format was looked up, and those of them that are to be converted. */
  readonly #seen = new Set<number>();
  readonly #oldFormat = new Set<number>();
  #knowsFormats = false;

  constructor(host: PlannerHost) {
    this.#host = host;
  }

  /** A corrupt segment was salvaged: its partition can be compacted again. */
  salvaged(): void {
    this.#uncompactable.clear();
    this.#planned = undefined;
  }

  /** Other files than before: compaction may have something to do again. */
  filesChanged(): void {
    if (!this.isCompacting) this.#requestedBelow = 0;
    this.#planned = undefined;
  }

  /** Requests that all present files are rewritten. */
  compactAll(): void {
    this.#requestedBelow = this.#host.context.nextSeq;
    this.#planned = undefined;
  }

  /** Whether some of the requested files are left. */
  get isCompacting(): boolean {
    return this.#requestedBelow > 0 && this.#planRequested().length > 0;
  }

  /** Bytes of the files that are to be rewritten, for any reason. */
  get backlogBytes(): number {
    const files = new Set(this.#plans.flat());
    return [...files].reduce((sum, { info }) => sum + info.sizeBytes, 0);
  }

  /** Whether files pile up faster than they are merged. */
  get isBehind(): boolean {
    return this.#plans.some((plan) => plan.length >= BEHIND_FILES);
  }

  next(onlyCommit: boolean): Job | undefined {
    const { committable, removable, context } = this.#host;
    if (removable.length > 0) return retentionJob(context, removable);
    if (committable !== undefined) return flushJob(context, committable);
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
    const { context, hasUndoableDrop } = this.#host;
    if (!this.#knowsFormats && context.format === 2) this.#learnFormats();
    // Where rows of a dropped table may come back, a commit has to be first.
    if (hasUndoableDrop) return undefined;
    const [plan] = this.#plans;
    if (plan === undefined) return undefined;
    const seqs = new Set(plan.map(({ seq }) => seq));
    const sources = context.files.files.filter((file) => seqs.has(file.entry.seq));
    return compactionJob(context, sources, (error) => {
      this.#uncompactable.add(plan[0]!.partition);
      this.#planned = undefined;
      this.#host.healer.note(error);
    });
  }

  /** All that is to be rewritten, most urgent first. Each plan is the files that become one. */
  get #plans(): readonly SegmentEntry[][] {
    const { files } = this.#host.context;
    if (this.#planned?.files !== files) this.#planned = { files, plans: this.#plan() };
    return this.#planned.plans;
  }

  #plan(): SegmentEntry[][] {
    const { tombstones, files, sizes } = this.#host.context;
    const { committedVersion } = files.manifest;
    const entries = files.files
      .map(({ entry }) => entry)
      .filter(({ partition }) => !this.#uncompactable.has(partition));
    const mergeable = this.#mergeable();
    return [
      ...this.#planRequested(),
      ...tombstones.touched(entries, committedVersion).map((one) => [one]),
      ...planCompactions(mergeable, sizes),
      ...mergeable.filter(({ seq }) => this.#oldFormat.has(seq)).map((one) => [one]),
    ];
  }

  #planRequested(): SegmentEntry[][] {
    return this.#requestedBelow === 0
      ? []
      : planFullCompaction(this.#mergeable(), this.#requestedBelow);
  }

  /** The files of partitions that have neither corrupt files nor holes. */
  #mergeable(): SegmentEntry[] {
    const { files } = this.#host.context;
    const withHoles = new Set((files.manifest.holes ?? []).map(({ partition }) => partition));
    return files.files
      .map(({ entry }) => entry)
      .filter(({ partition }) => !this.#uncompactable.has(partition) && !withHoles.has(partition));
  }

  /** Finds the files of format 1 that shared blocks would make smaller, a few at each call. */
  #learnFormats(): void {
    const { files, sizes } = this.#host.context;
    const unknown = files.files.filter(
      ({ entry }) => !this.#seen.has(entry.seq) && hasShortBlocks(entry, sizes),
    );
    this.#knowsFormats = unknown.length <= FOOTERS_AT_ONCE;
    for (const file of unknown.slice(0, FOOTERS_AT_ONCE)) {
      this.#seen.add(file.entry.seq);
      try {
        if (readFooter(file).format !== 1) continue;
        this.#oldFormat.add(file.entry.seq);
        this.#planned = undefined;
      } catch (error) {
        if (!(error instanceof CorruptionError)) throw error;
        this.#host.healer.note(error);
      }
    }
  }
}
