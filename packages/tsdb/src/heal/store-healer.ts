/**
 * Repairs a store's corruption while it is online (docs/operate/recovery.md). A corrupt segment is
 * salvaged: rewritten without its unreadable parts, whose ranges of tables and times the manifest
 * records as holes. Reads that touch a hole fail until it is filled by a patch, which is another
 * replica's rows within the holes.
 *
 * A patch holds the source's rows as of its last flush, which must include the lost writes and this
 * store's last delete. Later writes may be in both stores, and merging them twice gives the same
 * result. A later delete is not safe in this way, because the patch could bring its rows back, so
 * one that touches a hole cancels the request. Segments of a partition with holes are not merged
 * with one another, because a patch must fit between them in age order.
 *
 * A source that has the last delete but not all lost writes makes a partial patch: its rows are
 * merged, and the hole stays.
 */
import { CorruptionError, type FileSystem, type Logger } from '@tdnode/common';
import type { FileSet } from '../manifest/file-set.ts';
import { decodeManifest } from '../manifest/format.ts';
import { MANIFEST, readManifest } from '../manifest/manifest-file.ts';
import {
  EMPTY_MANIFEST,
  segmentName,
  type Hole,
  type Manifest,
  type TimeRange,
} from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { withLoadedFiles } from '../prefetch/whole-files.ts';
import type { Job } from '../store/background.ts';
import type { JobContext } from '../store/jobs.ts';
import { contains, overlaps, touches, type Region } from './holes.ts';
import { writePatch } from './patch.ts';
import { verifySegment, type Verdict } from './verify.ts';

/** Suffix under which a salvaged segment is kept until no hole is left. */
const CORRUPT_SUFFIX = '.corrupt';

/** The parts of the store that the healer uses. */
export interface HealerHost {
  readonly fs: FileSystem;
  readonly dir: string;
  readonly logger: Logger;
  readonly context: JobContext;
  /** Runs a job to completion synchronously. Throws on I/O errors. */
  readonly runNow: (job: Job) => void;
  /** Releases a file set that was retained. */
  readonly release: (files: FileSet) => void;
}

/** Holes to be filled by a replica that has flushed up to `minVersion`. */
export interface PatchRequest {
  readonly holes: readonly Hole[];
  readonly minVersion: number;
  /**
   * The version of this store's last delete. A replica must have flushed it to make even a partial
   * patch.
   */
  readonly deleteVersion: number;
}

const NO_HOLES: readonly Hole[] = [];

/** Tracks the corrupt files and the holes of one store, and makes and applies patches. */
export class StoreHealer {
  /**
   * Whether corrupt segments are salvaged. False on a vgroup's only replica, where that is left to
   * `taosd --repair`.
   */
  isSalvageEnabled = false;
  readonly #host: HealerHost;
  /** Names of segments that failed a check. */
  readonly #corrupt = new Set<string>();
  #isManifestCorrupt = false;
  /** Holes whose rows are all deleted, with the version of the delete. The flush of that version drops them. */
  readonly #deleted = new Map<Hole, number>();
  #holes = NO_HOLES;
  #request: PatchRequest | undefined;

  constructor(host: HealerHost) {
    this.#host = host;
    this.#holes = this.#recorded;
  }

  /** Regions whose rows are missing. */
  get holes(): readonly Hole[] {
    return this.#holes;
  }

  /** Whether a live segment is known to be corrupt and has not been salvaged. */
  get hasCorruptSegment(): boolean {
    return this.#corrupt.size > 0;
  }

  /** Names of the files that are corrupt, or whose rows are still missing. */
  get damagedFiles(): string[] {
    const salvaged = this.#holes.map(({ partition, seq }) => segmentName(partition, seq));
    const manifest = this.#isManifestCorrupt ? ['manifest'] : [];
    return [...new Set([...manifest, ...this.#corrupt, ...salvaged])];
  }

  /** Records and logs a failed check. Errors about files that are no longer live are ignored. */
  reportCorruption(error: CorruptionError): void {
    const { dir, logger, context } = this.#host;
    const name = error.file.slice(dir.length + 1);
    const file = context.files.allFiles.find(({ path }) => path === error.file);
    if (file === undefined || this.#corrupt.has(name)) return;
    this.#corrupt.add(name);
    logger.error('TDB', `corrupt segment ${error.message}`);
  }

  /** Records every segment that is not on the disk as corrupt. */
  reportMissingFiles(): void {
    const { fs, context } = this.#host;
    for (const { path } of context.files.allFiles)
      if (!fs.exists(path))
        this.reportCorruption(new CorruptionError(path, 0, 'segment file is missing'));
  }

  /** Whether rows of the table are missing in this range. */
  hasHole(tid: number, range: TimeRange): boolean {
    return this.#holes.length > 0 && this.#holes.some((hole) => touches(hole, tid, range));
  }

  /** Throws CorruptionError if rows of the table are missing in this range. */
  requireComplete(tid: number, range: TimeRange, holes = this.#holes): void {
    const hole = holes.length === 0 ? undefined : holes.find((one) => touches(one, tid, range));
    if (hole === undefined) return;
    const file = `${this.#host.dir}/${segmentName(hole.partition, hole.seq)}`;
    throw new CorruptionError(file, 0, 'rows of this corrupt segment have not been restored');
  }

  /**
   * Records that this version deleted, dropped or expired the rows of a region. Holes within the
   * region no longer fail reads, and any overlap with a hole cancels the patch request.
   */
  rowsRemoved(version: number, region: Region): void {
    if (!this.#holes.some((hole) => overlaps(hole, region))) return;
    for (const hole of this.#holes) if (contains(region, hole)) this.#deleted.set(hole, version);
    this.#holes = this.#holes.filter((hole) => !this.#deleted.has(hole));
    this.#request = undefined;
  }

  /** The holes that a manifest flushed up to `version` has to list. */
  holesAt(version: number): readonly Hole[] {
    return this.#recorded.filter((hole) => (this.#deleted.get(hole) ?? Infinity) > version);
  }

  /**
   * Called after a new manifest is installed. Adopts its holes, and cancels the patch request if
   * they changed. When the last hole is gone, removes the kept corrupt files.
   */
  manifestReplaced(): void {
    const { fs, dir, context } = this.#host;
    const live = new Set(context.files.allFiles.map(({ path }) => path.slice(dir.length + 1)));
    for (const name of this.#corrupt) if (!live.has(name)) this.#corrupt.delete(name);
    this.#isManifestCorrupt = false;
    const [before, recorded] = [this.#holes, this.#recorded];
    for (const hole of this.#deleted.keys())
      if (!recorded.includes(hole)) this.#deleted.delete(hole);
    const holes = recorded.filter((hole) => !this.#deleted.has(hole));
    if (holes.length === before.length && holes.every((hole, i) => hole === before[i])) return;
    this.#holes = holes;
    this.#request = undefined;
    if (holes.length > 0) return;
    for (const name of fs.list(dir)) if (name.endsWith(CORRUPT_SUFFIX)) fs.unlink(`${dir}/${name}`);
  }

  /**
   * Disposes of the original of a salvaged segment: renames it with `CORRUPT_SUFFIX` if the
   * manifest has holes, and removes it otherwise.
   */
  disposeSalvaged(path: string): void {
    const { fs } = this.#host;
    if (!fs.exists(path)) return;
    if (this.#recorded.length > 0) fs.rename(path, `${path}${CORRUPT_SUFFIX}`);
    else fs.unlink(path);
  }

  /** The job that rewrites the manifest, if that is corrupt. */
  manifestRepair(): Job | undefined {
    return this.#isManifestCorrupt ? this.#manifestJob(this.#recorded) : undefined;
  }

  get filesToSalvage(): readonly SegmentFile[] {
    const { context, dir } = this.#host;
    if (!this.isSalvageEnabled || this.#corrupt.size === 0) return [];
    return context.files.files.filter(({ path }) => this.#corrupt.has(path.slice(dir.length + 1)));
  }

  /**
   * The patch to request from other replicas, or undefined if there are no holes. The same object
   * is returned until the request is cancelled.
   */
  request(): PatchRequest | undefined {
    const holes = this.#holes;
    if (holes.length === 0 || this.#request !== undefined) return this.#request;
    const { deleteVersion } = this.#host.context;
    const minVersion = holes.reduce((min, { version }) => Math.max(min, version), deleteVersion);
    return (this.#request = { holes, minVersion, deleteVersion });
  }

  /** Writes a patch for another replica into the empty folder `dir`, in small steps. Throws CorruptionError or NoRoomError. */
  *writePatch(holes: readonly Hole[], dir: string): Generator<void, Manifest> {
    const { fs, context, release } = this.#host;
    const { files, duplicates, sizes, formats, scratches } = context;
    files.retain();
    try {
      return yield* writePatch({ fs, dir, files, duplicates, sizes, formats, scratches }, holes);
    } finally {
      release(files);
    }
  }

  /**
   * Moves the segments of a patch into the store; `pathOf` locates its files by name. Returns
   * false, and changes nothing, if the request was cancelled or the patch adds nothing. Throws on
   * I/O errors.
   */
  applyPatch(request: PatchRequest, pathOf: (name: string) => string): boolean {
    if (request !== this.#request) return false;
    const { fs, dir, context, runNow } = this.#host;
    const patch = decodeManifest(fs.readFile(pathOf('manifest')), pathOf('manifest'));
    const left = patch.holes ?? NO_HOLES;
    const isUnchanged = request.holes.every((hole) => left.some((one) => contains(one, hole)));
    const isPartial = patch.flushedVersion < request.minVersion;
    if (isUnchanged && !(isPartial && patch.segments.length > 0)) return false;
    runNow({
      kind: 'patch',
      // oxlint-disable-next-line require-yield -- it must not be interrupted by a delete
      *run(output) {
        for (const entry of patch.segments) {
          const seq = context.allocateSeqs(1);
          output.entries.push({ ...entry, seq });
          const from = pathOf(segmentName(entry.partition, entry.seq));
          fs.rename(from, `${dir}/${segmentName(entry.partition, seq)}`);
        }
      },
      edit: (inserted) => ({
        nextSeq: context.nextSeq,
        removed: [],
        added: [],
        inserted,
        holes: [...this.#recorded.filter((hole) => !request.holes.includes(hole)), ...left],
      }),
      onCorruption: (error) => this.reportCorruption(error),
    });
    return true;
  }

  /**
   * Drops the holes whose loss `taosd --repair` has reported. Called when no replica can fill them.
   * Returns whether there were any.
   */
  acceptLoss(): boolean {
    if (!this.#holes.some(({ isAccepted }) => isAccepted)) return false;
    this.#host.runNow(this.#manifestJob(this.#recorded.filter(({ isAccepted }) => !isAccepted)));
    return true;
  }

  /**
   * Verifies the manifest and every live segment once, and records any corruption. Yields the bytes
   * that each step has read.
   */
  *scrub(): Generator<number, void> {
    const { fs, dir, context } = this.#host;
    const paths = (): string[] => [`${dir}/${MANIFEST}`];
    for (const _ of withLoadedFiles(fs, paths, () => this.#verifyManifest())) yield 0;
    for (const { seq } of context.files.manifest.segments) {
      const file = context.files.allFiles.find(({ entry }) => entry.seq === seq);
      if (file !== undefined) yield* this.#scrubFile(file);
    }
  }

  *#scrubFile(file: SegmentFile): Generator<number, void> {
    const { context } = this.#host;
    const steps: Generator<number, Verdict | undefined> = verifySegment(file);
    try {
      // The file is not retained, so that a slow scrub keeps no superseded segment on the disk.
      while (context.files.allFiles.includes(file)) {
        const step = steps.next();
        if (step.done === true) {
          if (step.value?.error !== undefined) this.reportCorruption(step.value.error);
          return;
        }
        yield step.value;
      }
    } finally {
      steps.return(undefined);
    }
  }

  get #recorded(): readonly Hole[] {
    return this.#host.context.files.manifest.holes ?? NO_HOLES;
  }

  #verifyManifest(): void {
    const { fs, dir, logger, context } = this.#host;
    try {
      if (readManifest(fs, dir) === EMPTY_MANIFEST && context.files.manifest !== EMPTY_MANIFEST)
        throw new CorruptionError(`${dir}/manifest`, 0, 'the manifest is missing');
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      this.#isManifestCorrupt = true;
      logger.error('TDB', `corrupt manifest ${error.message}; rewriting it from memory`);
    }
  }

  /** Rewrites the manifest with these holes. */
  #manifestJob(holes: readonly Hole[]): Job {
    const { context } = this.#host;
    return {
      kind: 'manifest',
      *run() {},
      edit: () => ({ nextSeq: context.nextSeq, removed: [], added: [], holes }),
      onCorruption: (error) => this.reportCorruption(error),
    };
  }
}
