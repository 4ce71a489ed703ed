import { CorruptionError, type Clock } from '@tdnode/common';
import { fitPlan, type CompactionPlan } from '../compact/fit.ts';
import { hasShortBlocks, hasShortRuns, planCompactions, planRewrites } from '../compact/plan.ts';
import type { StoreHealer } from '../heal/store-healer.ts';
import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import {
  backgroundPrefetcher,
  type BackgroundSteps,
  type InBackground,
} from '../prefetch/background-steps.ts';
import { HeldRanges } from '../prefetch/held-ranges.ts';
import { footerLoads } from '../prefetch/index-loads.ts';
import { readFooter } from '../segment/footer.ts';
import type { SpaceMeter } from '../usage/space-meter.ts';
import type { Job } from './background.ts';
import { compactionJob, pruningJob, type JobContext } from './jobs.ts';
import { RECHECK_MS, type RewriteRoom } from './rewrite-room.ts';

/** The number of footers to read per step. */
const FOOTERS_AT_ONCE = 64;

/**
 * Compaction is behind when a plan has this many files, a few more than the 16 that trigger one for
 * files with long blocks.
 */
const BEHIND_FILES = 18;

/** A file with this share of garbage is rewritten without a request. */
const GARBAGE_SHARE = 0.1;

/** The files to rewrite on request: `all`, or those with `garbage`, which is deleted, purged or replaced data. */
export type CompactionScope = 'all' | 'garbage';

/** The parts of the store that the planner uses. Getters reflect its current state. */
export interface CompactionHost {
  readonly clock: Clock;
  readonly context: JobContext;
  readonly healer: StoreHealer;
  readonly meter: SpaceMeter;
  readonly room: RewriteRoom;
  readonly inBackground: InBackground;
  /**
   * Whether an unflushed drop may still be rolled back. If so, no compaction starts, because it
   * would omit the table's rows.
   */
  readonly hasUndoableDrop: boolean;
  makeFlushDue(): void;
}

/** The compactions that are due for a set of files, most urgent first. */
interface Planned {
  readonly files: FileSet;
  readonly plans: readonly CompactionPlan[];
  /** Whether any file has garbage, so that the plans depend on a shortage. */
  readonly hasGarbage: boolean;
  /** Set when none of them could start. */
  stalled: Stall | undefined;
}

interface Stall {
  /** Monotonic. */
  readonly at: number;
  /** The plans that wait for room, and the least that one of them needs. */
  readonly plans: readonly CompactionPlan[];
  readonly bytes: number;
}

/** `bytes` is the room that the smallest rewrite needs, or Infinity if none is due. */
export type NextRewrite =
  | { readonly kind: 'ready'; readonly job: Job }
  | { readonly kind: 'idle'; readonly bytes: number }
  | { readonly kind: 'undecided' };

/** Chooses the next compaction that fits on the disk. Those that free space come first. */
export class CompactionPlanner {
  readonly #host: CompactionHost;
  /**
   * Partitions in which a compaction met a corrupt file. They are not compacted until a salvage (a
   * rewrite of a corrupt file's readable rows) has finished or the store is reopened.
   */
  readonly #uncompactable = new Set<number>();
  #planned: Planned | undefined;
  /** A request concerns the files with a lower `seq`. */
  readonly #requestedBelow = { all: 0, garbage: 0 };
  #isShort = false;
  /** Whether the last compaction could start as planned. */
  #hasRoom = true;
  /**
   * By `seq`: the files whose format has been read, and those among them that are to be rewritten
   * in format 2.
   */
  readonly #formatChecked = new Set<number>();
  readonly #oldFormat = new Set<number>();
  #knowsFormats = false;
  /** Set while some footers are being loaded. */
  #formatCheck: BackgroundSteps<undefined, void> | undefined;

  constructor(host: CompactionHost) {
    this.#host = host;
  }

  /** Called after a corrupt segment was salvaged. Allows all partitions to be compacted again. */
  onSalvaged(): void {
    this.#uncompactable.clear();
    this.#planned = undefined;
  }

  /** Called when the files or their measurements have changed. Invalidates the cached plans. */
  filesChanged(): void {
    for (const scope of ['all', 'garbage'] as const)
      if (!this.isRequested(scope)) this.#requestedBelow[scope] = 0;
    this.#planned = undefined;
  }

  request(scope: CompactionScope): void {
    const { context, meter } = this.#host;
    this.#requestedBelow[scope] = context.nextSeq;
    meter.inspect(context.nextSeq);
    this.#planned = undefined;
  }

  /** Whether files remain that a request may have to rewrite. */
  isRequested(scope: CompactionScope): boolean {
    return this.#requested(scope).length > 0;
  }

  /**
   * Describes the missing disk space, if only that holds up a requested compaction of all files.
   */
  get lack(): string | undefined {
    const { meter, room } = this.#host;
    const files = this.#requested('all');
    if (files.length === 0 || this.#current.stalled === undefined) return undefined;
    if (files.some((file) => meter.awaitsInspection(file))) return undefined;
    return room.lackOf(files.reduce((min, file) => Math.min(min, room.needOf(file)), Infinity));
  }

  /** Bytes of the files that are to be rewritten, for any reason. */
  get backlogBytes(): number {
    const { plans } = this.#current.stalled ?? this.#current;
    const files = new Set(plans.flatMap((plan) => plan.files));
    return [...files].reduce((sum, { info }) => sum + info.sizeBytes, 0);
  }

  /**
   * Whether files pile up because compaction gets too little time. It is false if disk space is the
   * obstacle, since taking time from writes would not help then.
   */
  get isBehind(): boolean {
    return this.#hasRoom && this.#current.plans.some(({ files }) => files.length >= BEHIND_FILES);
  }

  /** Called when the store closes. */
  stop(): void {
    this.#formatCheck?.close();
  }

  next(): NextRewrite {
    const { clock, context, meter, hasUndoableDrop } = this.#host;
    if (!this.#knowsFormats && context.formats.withoutStrings >= 2) this.#checkFormats();
    // Plans and their sizes depend on the measurements.
    if (meter.isBusy) return { kind: 'undecided' };
    const { stalled, hasGarbage } = this.#current;
    if (stalled !== undefined && clock.monotonic() < stalled.at + RECHECK_MS)
      return { kind: 'idle', bytes: stalled.bytes };
    if (hasGarbage && this.#isShort !== this.#host.room.isShort) {
      this.#isShort = !this.#isShort;
      this.#planned = undefined;
    }
    if (!hasUndoableDrop) return this.#firstFitting(this.#current);
    // A dropped table may come back in a rollback, so wait until the drop is flushed.
    if (hasGarbage && this.#compactable().some((file) => this.#isWorthCleaning(file)))
      this.#host.makeFlushDue();
    return { kind: 'undecided' };
  }

  #firstFitting(planned: Planned): NextRewrite {
    const { clock, room } = this.#host;
    const roomBytes = planned.plans.length === 0 ? 0 : room.bytes;
    const needOf = (file: SegmentEntry): number => room.needOf(file);
    const waiting: CompactionPlan[] = [];
    let bytes = Infinity;
    for (const plan of planned.plans) {
      const fit = fitPlan(plan, { bytes: roomBytes, maxFileBytes: room.maxFileBytes }, needOf);
      if (fit.kind === 'declined') continue;
      if (fit.kind === 'fits' && !fit.files.some((file) => room.isPaused(file, roomBytes))) {
        planned.stalled = undefined;
        this.#hasRoom = plan === planned.plans[0] && fit.files.length === plan.files.length;
        return {
          kind: 'ready',
          job: room.reserving(this.#jobFor(fit.files), fit.files, roomBytes),
        };
      }
      waiting.push(plan);
      bytes = Math.min(bytes, fit.kind === 'waits' ? fit.bytes : room.needOfAll(fit.files));
    }
    planned.stalled = { at: clock.monotonic(), plans: waiting, bytes };
    return { kind: 'idle', bytes };
  }

  #jobFor(entries: readonly SegmentEntry[]): Job {
    const { context, healer, meter } = this.#host;
    const seqs = new Set(entries.map(({ seq }) => seq));
    const sources = context.files.files.filter((file) => seqs.has(file.entry.seq));
    const onCorruption = (error: CorruptionError): void => {
      this.#uncompactable.add(entries[0]!.partition);
      this.#planned = undefined;
      healer.reportCorruption(error);
    };
    const [first] = sources;
    if (sources.length > 1 || !meter.hasReplaced(first!.entry))
      return compactionJob(context, sources, onCorruption);
    return pruningJob(context, first!, meter.hidersOf(first!, context.files), onCorruption);
  }

  get #current(): Planned {
    const { context, meter } = this.#host;
    const { files } = context;
    if (this.#planned?.files === files) return this.#planned;
    const hasGarbage = files.files.some(({ entry }) => meter.garbageOf(entry) > 0);
    this.#planned = { files, plans: this.#plan(), hasGarbage, stalled: undefined };
    return this.#planned;
  }

  #plan(): CompactionPlan[] {
    const { context, meter } = this.#host;
    const mergeable = this.#mergeable();
    const merges = planCompactions(mergeable, context.sizes);
    const inMerges = new Set(merges.flat());
    // A file that a merge would soon rewrite again is cleaned together with others. Any other file
    // is cleaned alone, which needs no decoding of long runs.
    const awaitsMerge = (file: SegmentEntry): boolean =>
      inMerges.has(file) || hasShortRuns([file], context.sizes);
    const isRequested = (file: SegmentEntry): boolean => file.seq < this.#requestedBelow.all;
    // A merge would keep the values that files outside of it have replaced, so such a file is pruned alone.
    const together = planRewrites(
      mergeable,
      (file) =>
        !meter.hasReplaced(file) &&
        (isRequested(file) || (this.#isWorthCleaning(file) && awaitsMerge(file))),
    );
    const pruned = new Set(
      mergeable.filter((file) => isRequested(file) && meter.hasReplaced(file)),
    );
    const taken = new Set(together.flat());
    const alone = this.#compactable()
      .filter((file) => !taken.has(file))
      .filter(
        (file) =>
          pruned.has(file) || this.#isWorthCleaning(file) || context.files.tombstones.affects(file),
      );
    const freed = (files: readonly SegmentEntry[]): number =>
      files.reduce((sum, file) => sum + meter.garbageOf(file), 0);
    const rewrites = [...together, ...alone.map((file) => [file])];
    const conversions = mergeable.filter(({ seq }) => this.#oldFormat.has(seq));
    return [
      ...rewrites.sort((a, b) => freed(b) - freed(a)).map(rewriteOf),
      ...merges.map(mergeOf),
      ...conversions.map((file) => rewriteOf([file])),
    ];
  }

  #isWorthCleaning(file: SegmentEntry): boolean {
    const garbage = this.#host.meter.garbageOf(file);
    if (this.#isShort || file.seq < this.#requestedBelow.garbage) return garbage > 0;
    return garbage >= file.info.sizeBytes * GARBAGE_SHARE;
  }

  #requested(scope: CompactionScope): SegmentEntry[] {
    const { meter } = this.#host;
    const below = this.#requestedBelow[scope];
    if (below === 0) return [];
    if (scope === 'all') return this.#mergeable().filter(({ seq }) => seq < below);
    return this.#compactable().filter(
      (file) => file.seq < below && (meter.awaitsInspection(file) || meter.garbageOf(file) > 0),
    );
  }

  /** The files of partitions without corrupt files. */
  #compactable(): SegmentEntry[] {
    return this.#host.context.files.files
      .map(({ entry }) => entry)
      .filter(({ partition }) => !this.#uncompactable.has(partition));
  }

  /** Those whose partitions have no holes (ranges of rows lost to corruption) either. */
  #mergeable(): SegmentEntry[] {
    const { holes = [] } = this.#host.context.files.manifest;
    const withHoles = new Set(holes.map(({ partition }) => partition));
    return this.#compactable().filter(({ partition }) => !withHoles.has(partition));
  }

  #checkFormats(): void {
    if (this.#formatCheck?.isParked === true) return;
    const check = this.#formatCheck ?? this.#host.inBackground(this.#findOldFormatFiles());
    // A check that throws has ended too.
    this.#formatCheck = undefined;
    if (check.next().done !== true) this.#formatCheck = check;
  }

  /**
   * Finds the files of format 1 that format 2 would make smaller by putting several tables in a
   * block. Reads a few footers at each call.
   */
  *#findOldFormatFiles(): Generator<undefined, void> {
    const { files, sizes } = this.#host.context;
    const unknown = files.files.filter(
      ({ entry }) => !this.#formatChecked.has(entry.seq) && hasShortBlocks(entry, sizes),
    );
    const next = unknown.slice(0, FOOTERS_AT_ONCE);
    using footers = new HeldRanges(backgroundPrefetcher());
    yield* footers.load(next.flatMap(footerLoads));
    this.#knowsFormats = unknown.length <= FOOTERS_AT_ONCE;
    // Files may have been replaced during the wait.
    this.#readFormats(next.filter((file) => !file.isReleased));
  }

  #readFormats(files: readonly SegmentFile[]): void {
    for (const file of files) {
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

function rewriteOf(files: readonly SegmentEntry[]): CompactionPlan {
  return { goal: 'rewrite', files };
}

function mergeOf(files: readonly SegmentEntry[]): CompactionPlan {
  return { goal: 'merge', files };
}
