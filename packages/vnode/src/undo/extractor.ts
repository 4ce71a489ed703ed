import {
  CorruptionError,
  MAX_LOAD_BYTES,
  SequentialPrefetch,
  isSystemError,
  type Clock,
  type FileSystem,
} from '@tdnode/common';
import {
  backgroundPrefetcher,
  decodeManifest,
  segmentName,
  type BackgroundSteps,
  type Manifest,
  type SegmentEntry,
  type Store,
} from '@tdnode/tsdb';
import type { UndoFile, UndoFiles } from './undo-files.ts';
import { readFrame, requireWhole, type LinksFrame } from './undo-frame.ts';
import { contentKey, linkName, parseName, segmentKey } from './undo-names.ts';

/**
 * A link is not replaced if at least this share of its file was deleted, since an extract would be
 * nearly as large.
 */
const KEPT_SHARE = 0.9;
/** The wait after a lack of space or an I/O error. It doubles with each further one. */
const FIRST_RETRY_MS = 2000;
const MAX_RETRY_MS = 60_000;

/** The parts of a vnode that an `Extractor` uses. */
export interface ExtractorHost {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly files: UndoFiles;
  store(): Store;
  warn(text: string): void;
}

/** Links of one statement whose segments have left the store. */
interface DueLinks {
  readonly undoId: number;
  readonly links: readonly string[];
}

/** A frame of links, with its manifest decoded. */
interface LinkedRanges {
  readonly manifest: Manifest;
  readonly ranges: LinksFrame['ranges'];
}

/**
 * Replaces links with *extracts*: segment files that have only the rows which the statement
 * deleted.
 *
 * For example, a delete removes 10 MB of rows from a segment of 100 MB, and keeps them through a
 * hard link to that file. The link costs nothing while the segment is live. Once a compaction has
 * replaced the segment, the link alone holds the 100 MB, so the 10 MB are copied and the link is
 * removed. Frames do not change, so a running undo keeps its position.
 *
 * Invariants:
 * - All frames that name the link are flushed, so the extract has the rows of them all.
 * - A failure loses nothing, because the link stays.
 */
export class Extractor {
  readonly #host: ExtractorHost;
  #running: { readonly undoId: number; readonly steps: BackgroundSteps<void, void> } | undefined;
  #due: DueLinks[] = [];
  /** The live segments for which `#due` was planned, and the monotonic time when that plan ends. */
  #plannedFor: readonly SegmentEntry[] | undefined;
  #replanAt = Infinity;
  /**
   * Links that are not extracted before a monotonic time. It is Infinity for those that never are.
   */
  readonly #deferred = new Map<string, { readonly until: number; readonly waitMs: number }>();

  constructor(host: ExtractorHost) {
    this.#host = host;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Whether the running extraction waits for the disk. */
  get isParked(): boolean {
    return this.#running?.steps.isParked === true;
  }

  /** Whether a link is to be kept, or its extraction has failed. */
  isDeferred(link: string): boolean {
    return this.#deferred.has(link);
  }

  /** Looks for due links if something has changed, and returns whether there is work. */
  poll(): boolean {
    if (this.isRunning || this.#due.length > 0) return true;
    const now = this.#host.clock.monotonic();
    if (this.#host.store().segments !== this.#plannedFor || now >= this.#replanAt) this.#plan(now);
    return this.#due.length > 0;
  }

  /** Works until it must wait for the disk, or until the monotonic `deadline`. */
  runSlice(deadline: number): void {
    while (!this.isParked && this.poll()) {
      if (this.#running === undefined) {
        const due = this.#due.shift()!;
        const steps = this.#host.store().inBackground(this.#extractAll(due));
        this.#running = { undoId: due.undoId, steps };
      }
      if (this.#running.steps.next().done === true) this.#running = undefined;
      if (this.#host.clock.monotonic() >= deadline) return;
    }
  }

  /**
   * Cancels the work for a statement whose links are about to change. The next `poll` plans anew.
   */
  cancel(undoId: number): void {
    this.#plannedFor = undefined;
    for (const link of this.#deferred.keys())
      if (parseName(link)?.undoId === undoId) this.#deferred.delete(link);
    this.#due = this.#due.filter((due) => due.undoId !== undoId);
    if (this.#running?.undoId !== undoId) return;
    this.#running.steps.close();
    this.#running = undefined;
  }

  #plan(now: number): void {
    const { files } = this.#host;
    const store = this.#host.store();
    this.#plannedFor = store.segments;
    this.#replanAt = Infinity;
    let live: ReadonlySet<string> | undefined;
    for (const undoId of files.ids()) {
      const links: string[] = [];
      for (const link of files.linksOf(undoId)) {
        live ??= new Set(store.segments.map(segmentKey));
        const until = this.#deferred.get(link)?.until ?? now;
        if (until > now) this.#replanAt = Math.min(this.#replanAt, until);
        else if (!live.has(contentKey(link))) links.push(link);
      }
      if (links.length > 0) this.#due.push({ undoId, links });
    }
  }

  #isFlushed(undoId: number): boolean {
    return this.#host.files.filesOf(undoId).at(-1)!.last <= this.#host.store().flushedVersion;
  }

  *#extractAll({ undoId, links }: DueLinks): Generator<void, void> {
    // Extraction needs flushed frames, and an idle vnode might not flush for minutes, so ask for a
    // flush. Its new manifest makes `poll` plan again.
    if (!this.#isFlushed(undoId)) return this.#host.store().makeFlushDue();
    const files = this.#host.files.filesOf(undoId).slice();
    const frames: LinkedRanges[] = [];
    try {
      for (const file of files) yield* this.#readLinks(file, frames);
    } catch (error) {
      return this.#defer(undoId, links, error);
    }
    for (const link of links) {
      try {
        yield* this.#extract(undoId, link, frames);
      } catch (error) {
        this.#defer(undoId, [link], error);
      }
      yield;
    }
  }

  *#readLinks(file: UndoFile, into: LinkedRanges[]): Generator<void, void> {
    const path = `${this.#host.files.dir}/${file.name}`;
    const handle = this.#host.fs.open(path, 'read');
    const prefetcher = backgroundPrefetcher();
    let prefetch: SequentialPrefetch | undefined;
    try {
      if (prefetcher !== undefined)
        prefetch = new SequentialPrefetch(prefetcher, { path, position: 0, length: handle.size() });
      let read = { end: 0, crc: 0 };
      while (read.end < handle.size()) {
        prefetch?.pass(read.end);
        // The frame's length is not known yet, so prefetch `MAX_LOAD_BYTES`, which covers most
        // frames.
        if (prefetch?.reach(read.end + MAX_LOAD_BYTES) === false) yield;
        const { frame, ...next } = readFrame({ handle, path }, read.end, read.crc);
        if (frame.kind === 'links')
          into.push({ manifest: decodeManifest(frame.manifest, path), ranges: frame.ranges });
        read = next;
        yield;
      }
      requireWhole(path, read.crc, file.crc);
    } finally {
      prefetch?.close();
      handle.close();
    }
  }

  *#extract(undoId: number, link: string, frames: readonly LinkedRanges[]): Generator<void, void> {
    const { files } = this.#host;
    const { dir } = files;
    const isLinked = (entry: SegmentEntry): boolean => linkName(undoId, entry) === link;
    const own = frames.filter(({ manifest }) => manifest.segments.some(isLinked));
    const entry = own[0]?.manifest.segments.find(isLinked);
    // The link's record was rolled back, or had no flushed rows.
    if (entry === undefined) return files.replaceLink(undoId, link, undefined);
    const segment = this.#host.store().linkedSegment(entry, `${dir}/${link}`);
    try {
      for (const { ranges, manifest } of own) yield* segment.select(ranges, manifest.tombstones);
      const share = yield* segment.measure();
      if (share.atLeast >= KEPT_SHARE) return this.#leave(link, Infinity);
      const copy = yield* segment.copyTo(dir, share.likely * entry.info.sizeBytes);
      const written = copy && { name: segmentName(copy.partition, copy.seq), crc: copy.info.crc };
      files.replaceLink(undoId, link, written);
      this.#deferred.delete(link);
    } finally {
      segment.close();
    }
  }

  #defer(undoId: number, links: readonly string[], error: unknown): void {
    if (!isSystemError(error) && !(error instanceof CorruptionError)) throw error;
    const waitedMs = this.#deferred.get(links[0]!)?.waitMs;
    if (waitedMs === undefined)
      this.#host.warn(`change ${undoId} keeps a whole file for now: ${error.message}`);
    const waitMs = waitedMs === undefined ? FIRST_RETRY_MS : Math.min(2 * waitedMs, MAX_RETRY_MS);
    // Corruption is permanent, so there is no retry. The link is kept, since an undo may not need
    // the damaged part.
    for (const link of links)
      this.#leave(link, error instanceof CorruptionError ? Infinity : waitMs);
  }

  #leave(link: string, waitMs: number): void {
    const until = this.#host.clock.monotonic() + waitMs;
    this.#deferred.set(link, { until, waitMs });
    this.#replanAt = Math.min(this.#replanAt, until);
  }
}
