import { CorruptionError, isSystemError, type Clock, type Logger } from '@tdnode/common';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { FileSet, PinnedFiles } from '../manifest/file-set.ts';
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { BackgroundSteps, InBackground } from '../prefetch/background-steps.ts';
import type { Hiders } from '../replaced/needed-values.ts';
import { Rivals } from '../replaced/rivals.ts';
import type { Compression } from '../segment/segment-types.ts';
import { BlockScale } from './block-scale.ts';
import { weighBlocks, type FileShares, type Weighing } from './block-shares.ts';
import {
  dropsOf,
  expiredBytesOf,
  isLiveTable,
  isMixedOwner,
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
  /** What was deleted, purged or, under a size limit, replaced, and waits for a compaction. */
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
  pinFiles(): PinnedFiles;
  /** Whether the database has a size limit. Blocks are then weighed, and replaced values found. */
  isLimited(): boolean;
  policy(): DuplicatePolicy;
  comp(): Compression;
  readonly onCorruption: (error: CorruptionError) => void;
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
  /** The numbers of the files that have replaced some of its rows, as one string. */
  readonly winners: string;
  /** Only under a size limit. */
  readonly shares: FileShares | undefined;
}

/** The files of one pass, and what their measurements share. */
interface Pass {
  readonly files: FileSet;
  readonly rules: SpaceRules;
  readonly basis: Basis;
  /** See `TableStates.uniformFrom`. */
  readonly uniformFrom: number;
  /** Only under a size limit. */
  readonly scale: BlockScale | undefined;
  /** Set by the first measurement that needs them. */
  owners: TableOwners | undefined;
}

/** What a pass has seen. `at` is monotonic. */
interface PassResult {
  readonly files: FileSet;
  readonly basis: Basis;
  readonly at: number;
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
  /** The last complete pass. */
  #last: PassResult | undefined;
  readonly #rivals = new Rivals();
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

  /** Whether other files have replaced some of its values. Only pruning frees those. */
  hasReplaced({ seq }: SegmentEntry): boolean {
    const shares = this.#measured.get(seq)?.shares;
    return shares?.values().some(({ hasReplaced }) => hasReplaced) === true;
  }

  /** What hides rows of a file in a set, as far as the passes have found it. */
  hidersOf(file: SegmentFile, files: FileSet): Hiders {
    const policy = this.#host.policy();
    const winners = this.#host.isLimited() ? this.#rivals.winnersOver(file, files, policy) : [];
    return { tombstones: files.tombstones, winners, policy };
  }

  /**
   * Returns a function that gives the bytes of the live and expired rows, once a pass has seen all
   * that has happened up to now. Unlike `totals`, that counts no file before it is measured, and so
   * is never too high.
   */
  requestRowBytes(): () => number | undefined {
    const { flushedVersion } = this.#host.files().manifest;
    const { revision, drops } = this.#basis;
    return () => {
      const last = this.#last;
      const hasSeenTables =
        last !== undefined && last.basis.revision >= revision && last.basis.drops >= drops;
      if (hasSeenTables && last.files.manifest.flushedVersion >= flushedVersion) {
        const { liveBytes, expiredBytes } = this.#addUp(last.files.files, last.files);
        return liveBytes + expiredBytes;
      }
      this.#restUntil = -Infinity;
      return undefined;
    };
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
    if (this.#totals?.files !== files)
      this.#totals = { files, space: this.#addUp(files.allFiles, files) };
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
    const host = this.#host;
    // Only weighing needs the files retained. Otherwise a pass keeps no replaced file on the disk.
    using pin = host.isLimited() ? host.pinFiles() : undefined;
    const files = host.files();
    const pass: Pass = {
      files,
      rules: { states: this.states, tombstones: files.tombstones, columnsOf: host.columnsOf },
      basis: this.#basis,
      uniformFrom: this.states.uniformFrom(),
      scale: pin && new BlockScale(host.comp()),
      owners: undefined,
    };
    if (pin !== undefined) yield* this.#rivals.update(files, host.onCorruption);
    const measured = new Map<number, Measurement>();
    let hasMeasured = false;
    for (const file of files.files) {
      const known = this.#measured.get(file.entry.seq);
      const measurement = yield* this.#update(file, known, pass);
      if (measurement !== undefined) measured.set(file.entry.seq, measurement);
      hasMeasured ||= measurement !== known;
    }
    this.#measured = measured;
    this.#last = { files, basis: pass.basis, at: host.clock.monotonic() };
    this.#totals = undefined;
    if (hasMeasured) host.onMeasured();
  }

  /** Returns `known` if that still holds, and undefined if the file has only live rows. */
  *#update(
    file: SegmentFile,
    known: Measurement | undefined,
    pass: Pass,
  ): Generator<void, Measurement | undefined> {
    const { files, rules, basis, scale } = pass;
    const { entry } = file;
    const isAffected = files.tombstones.affects(entry);
    const deleteVersion = isAffected ? (files.manifest.deleteVersion ?? 0) : undefined;
    const hiders = this.hidersOf(file, files);
    const winners = hiders.winners.map((winner) => winner.entry.seq).join();
    const hasSameHiders = known?.winners === winners && known.deleteVersion === deleteVersion;
    if (hasSameHiders && isSame(known.basis, basis)) return known;
    // A dropped column may have been purged since, which only its blocks show.
    const readsAll = known?.space.hasDroppedColumns === true || this.awaitsInspection(entry);
    const mayHaveGarbage = isAffected || winners !== '' || entry.seq < this.#droppedBelow;
    if (!known && !readsAll && !mayHaveGarbage && entry.info.tsFirst >= pass.uniformFrom)
      return undefined;
    if (!readsAll)
      pass.owners ??= yield* TableOwners.of(files.files, (tid) => spaceOwnerOf(rules, tid));
    const weighing = scale && {
      ...hiders,
      scale,
      isLive: (tid: number) => isLiveTable(rules, tid),
      areAlike: (first: number, last: number) =>
        pass.owners?.isUniform(first, last) === true && !isMixedOwner(pass.owners.ownerOf(first)),
      known: hasSameHiders ? known.shares : undefined,
    };
    const steps = measureFile(file, rules, readsAll ? undefined : pass.owners, weighing);
    return { ...(yield* this.#orLive(file, steps)), basis, deleteVersion, winners };
  }

  /** Runs the steps of a measurement. A file that is corrupt, or is replaced meanwhile, counts as live. */
  *#orLive(
    file: SegmentFile,
    steps: Generator<void, FileFigures | undefined>,
  ): Generator<void, FileFigures> {
    try {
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
    return { space: servedSpace(file.entry, this.states.keepDays), shares: undefined };
  }

  /** Adds up some files of a set. */
  #addUp(some: readonly SegmentFile[], files: FileSet): ManifestSpace {
    const sum = { liveBytes: 0, droppedBytes: 0, movedBytes: 0, expiredBytes: 0, garbageBytes: 0 };
    const spaces: FileSpace[] = [];
    const visible = new Set(files.files);
    for (const file of some) {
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

type FileFigures = Pick<Measurement, 'space' | 'shares'>;

function* measureFile(
  file: SegmentFile,
  rules: SpaceRules,
  owners: TableOwners | undefined,
  weighing: Weighing | undefined,
): Generator<void, FileFigures> {
  const shares = weighing && (yield* weighBlocks(file, weighing));
  return { space: yield* measureSpace(file, rules, { owners, shares }), shares };
}

function isSame(a: Basis, b: Basis): boolean {
  return a.revision === b.revision && a.drops === b.drops && a.inspections === b.inspections;
}
