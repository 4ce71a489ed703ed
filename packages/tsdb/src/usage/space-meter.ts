import { CorruptionError, isSystemError, type Clock, type Logger } from '@tdnode/common';
import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { BackgroundSteps, InBackground } from '../prefetch/background-steps.ts';
import {
  dropsOf,
  expiredBytesOf,
  measureSpace,
  servedSpace,
  spaceOwnerOf,
  type FileSpace,
  type SpaceRules,
} from './file-space.ts';
import { TableOwners } from './table-owners.ts';
import { ALL_LIVE, type TableStates } from './table-states.ts';

/** Rows expire without any event, so a pass is also due after this long. */
const REFRESH_MS = 10_000;
/**
 * Drops can keep the meter busy without end. So after `BURST_MS` of passes it rests `REST_FACTOR`
 * times as long.
 */
const BURST_MS = 20;
const REST_FACTOR = 25;
const MAX_REST_MS = 30_000;

/** The bytes of segment files by purpose. The first five add up to the manifest's files. */
export interface SegmentSpace {
  readonly liveBytes: number;
  /** Tables and columns that can still be brought back. */
  readonly droppedBytes: number;
  /** Tables that a split has moved, during their grace period. */
  readonly movedBytes: number;
  /** Rows that are older than `keep` and not removed yet. */
  readonly expiredBytes: number;
  /** What was deleted or purged, and waits for a compaction. */
  readonly garbageBytes: number;
  /** Files that have left the manifest, but that a query, pin or snapshot still holds. */
  readonly replacedBytes: number;
  /** The tables' part of `droppedBytes`, by the uid of the dropped table or supertable. */
  readonly droppedByUid: ReadonlyMap<number, number>;
  /** False while the division lags behind a drop, a purge or a flushed delete. */
  readonly isMeasured: boolean;
}

type ManifestSpace = Omit<SegmentSpace, 'replacedBytes' | 'isMeasured'>;

/** The parts of the store that the meter uses. */
export interface MeterHost extends Pick<SpaceRules, 'columnsOf'> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly inBackground: InBackground;
  files(): FileSet;
  onCorruption(error: CorruptionError): void;
  /** Called after a pass that has measured a file. */
  onMeasured(): void;
}

/** Counts the events that outdate measurements. */
interface Basis {
  readonly revision: number;
  readonly drops: number;
  readonly inspections: number;
}

interface Measurement {
  readonly space: FileSpace;
  readonly basis: Basis;
  /** The manifest's `deleteVersion`, or undefined if no tombstone affects the file. */
  readonly deleteVersion: number | undefined;
}

/**
 * Knows the purpose of the bytes in each file, for the disk account and for planning compactions.
 * A pass measures the files that may have anything but live rows, and publishes its results at its
 * end. Other files are never read, and have no measurement.
 */
export class SpaceMeter {
  states: TableStates = ALL_LIVE;
  readonly #host: MeterHost;
  /** By `seq`. */
  #measured = new Map<number, Measurement>();
  #drops = 0;
  /** Only files with a lower `seq` can have rows of purged tables. */
  #droppedBelow = 0;
  #inspections = 0;
  #inspectedBelow = 0;
  #pass: BackgroundSteps<void, void> | undefined;
  #workedMs = 0;
  /** What the last complete pass saw. Times are monotonic. */
  #last: { readonly files: FileSet; readonly basis: Basis; readonly at: number } | undefined;
  #restUntil = -Infinity;
  #totals: { readonly files: FileSet; readonly space: ManifestSpace } | undefined;

  constructor(host: MeterHost) {
    this.#host = host;
  }

  /** Called when tables were purged whose rows may be in the files below `seq`. */
  tablesDropped(seq: number): void {
    this.#drops++;
    this.#droppedBelow = seq;
  }

  /**
   * Makes the next pass read the whole index of each file below `seq`, because nothing else reveals
   * purged columns.
   */
  inspect(seq: number): void {
    this.#inspections++;
    this.#inspectedBelow = seq;
    this.cancelPass();
    this.#restUntil = -Infinity;
  }

  /** Ends the running pass without a result. */
  cancelPass(): void {
    this.#pass?.close();
    this.#pass = undefined;
  }

  /** Whether `inspect` has yet to reach a file. */
  awaitsInspection({ seq }: SegmentEntry): boolean {
    if (seq >= this.#inspectedBelow) return false;
    return this.#measured.get(seq)?.basis.inspections !== this.#inspections;
  }

  /** The bytes that a rewrite of the file would free. */
  garbageOf({ seq }: SegmentEntry): number {
    return this.#measured.get(seq)?.space.garbageBytes ?? 0;
  }

  /** Whether a pass is running or due. */
  get isBusy(): boolean {
    if (this.#pass !== undefined) return true;
    const now = this.#host.clock.monotonic();
    if (now < this.#restUntil) return false;
    const last = this.#last;
    if (last?.files !== this.#host.files()) return true;
    return now - last.at >= REFRESH_MS || !isSame(last.basis, this.#basis);
  }

  /** Whether it is busy, and does not wait for the disk. */
  get isRunnable(): boolean {
    return this.isBusy && this.#pass?.isParked !== true;
  }

  /** See `SegmentSpace.isMeasured`. */
  get isMeasured(): boolean {
    const last = this.#last;
    if (last === undefined || !isSame(last.basis, this.#basis)) return false;
    return last.files.manifest.deleteVersion === this.#host.files().manifest.deleteVersion;
  }

  /** A file counts as live until it is measured. */
  get totals(): ManifestSpace {
    const files = this.#host.files();
    if (this.#totals?.files !== files) this.#totals = { files, space: this.#addUp(files) };
    return this.#totals.space;
  }

  /** If it is runnable, runs at least one step, and continues until it parks or the monotonic `deadline`. */
  run(deadline: number): void {
    if (!this.isRunnable) return;
    const { clock, logger } = this.#host;
    const startedAt = clock.monotonic();
    const pass = (this.#pass ??= this.#host.inBackground(this.#measureAll()));
    try {
      let step = pass.next();
      while (step.done !== true && !pass.isParked && clock.monotonic() < deadline)
        step = pass.next();
      this.#workedMs += clock.monotonic() - startedAt;
      if (step.done !== true) return;
      this.#pass = undefined;
      if (this.#workedMs >= BURST_MS)
        this.#rest(Math.min(MAX_REST_MS, this.#workedMs * REST_FACTOR));
    } catch (error) {
      if (!isSystemError(error)) throw error;
      logger.warn('TDB', `the files could not be measured, will retry: ${error.message}`);
      this.#rest(REFRESH_MS);
    }
  }

  #rest(ms: number): void {
    this.#pass = undefined;
    this.#workedMs = 0;
    this.#restUntil = this.#host.clock.monotonic() + ms;
  }

  get #basis(): Basis {
    return { revision: this.states.revision, drops: this.#drops, inspections: this.#inspections };
  }

  *#measureAll(): Generator<void, void> {
    const files = this.#host.files();
    const { tombstones, manifest } = files;
    const rules = { states: this.states, tombstones, columnsOf: this.#host.columnsOf };
    const basis = this.#basis;
    const uniformFrom = this.states.uniformFrom();
    const measured = new Map<number, Measurement>();
    let owners: TableOwners | undefined;
    let hasMeasured = false;
    for (const file of files.files) {
      const { entry } = file;
      const known = this.#measured.get(entry.seq);
      const deleteVersion = tombstones.affects(entry) ? (manifest.deleteVersion ?? 0) : undefined;
      if (known && isSame(known.basis, basis) && known.deleteVersion === deleteVersion) {
        measured.set(entry.seq, known);
        continue;
      }
      // A dropped column may have been purged since, which only its blocks show.
      const readsAll = known?.space.hasDroppedColumns === true || this.awaitsInspection(entry);
      const mayHaveGarbage = deleteVersion !== undefined || entry.seq < this.#droppedBelow;
      if (!known && !readsAll && !mayHaveGarbage && entry.info.tsFirst >= uniformFrom) continue;
      if (!readsAll)
        owners ??= yield* TableOwners.of(files.files, (tid) => spaceOwnerOf(rules, tid));
      const space = yield* this.#measure(file, rules, readsAll ? undefined : owners);
      measured.set(entry.seq, { space, basis, deleteVersion });
      hasMeasured = true;
    }
    this.#measured = measured;
    this.#last = { files, basis, at: this.#host.clock.monotonic() };
    this.#totals = undefined;
    if (hasMeasured) this.#host.onMeasured();
  }

  /** A file that is corrupt, or is replaced meanwhile, counts as live. */
  *#measure(
    file: SegmentFile,
    rules: SpaceRules,
    owners: TableOwners | undefined,
  ): Generator<void, FileSpace> {
    const steps: Generator<void, FileSpace | undefined> = measureSpace(file, rules, owners);
    try {
      // The file is not retained, so that measuring keeps no replaced file on the disk.
      while (!file.isReleased) {
        const step = steps.next();
        if (step.done === true) return step.value!;
        yield;
      }
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      this.#host.onCorruption(error);
    } finally {
      steps.return(undefined);
    }
    return servedSpace(file.entry, this.states.keepDays);
  }

  #addUp(files: FileSet): ManifestSpace {
    const sum = { liveBytes: 0, droppedBytes: 0, movedBytes: 0, expiredBytes: 0, garbageBytes: 0 };
    const spaces: FileSpace[] = [];
    const visible = new Set(files.files);
    for (const file of files.allFiles) {
      const { entry } = file;
      const space =
        this.#measured.get(entry.seq)?.space ?? servedSpace(entry, this.states.keepDays);
      const { garbageBytes, droppedBytes, movedBytes } = space;
      // Rounding may make the parts a byte larger than the file.
      const served = Math.max(0, entry.info.sizeBytes - garbageBytes - droppedBytes - movedBytes);
      const expired = visible.has(file)
        ? Math.min(served, expiredBytesOf(space, this.states))
        : served;
      spaces.push(space);
      sum.garbageBytes += garbageBytes;
      sum.droppedBytes += droppedBytes;
      sum.movedBytes += movedBytes;
      sum.expiredBytes += expired;
      sum.liveBytes += served - expired;
    }
    return { ...sum, droppedByUid: dropsOf(spaces, this.states) };
  }
}

function isSame(a: Basis, b: Basis): boolean {
  return a.revision === b.revision && a.drops === b.drops && a.inspections === b.inspections;
}
