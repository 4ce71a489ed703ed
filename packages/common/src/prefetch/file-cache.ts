/** Some bytes of a file, which must lie within it. */
export interface FileRange {
  readonly path: string;
  readonly position: number;
  readonly length: number;
}

/** The most bytes that one request to a disk has. */
export const MAX_LOAD_BYTES = 1 << 20;

/** A range to load. */
export interface WantedRange extends FileRange {
  /**
   * Whether the file has not been opened for a while. Its inode may then be on the disk only, so
   * it is opened on another thread too.
   */
  readonly isUnopened?: boolean;
}

/**
 * The operating system's cache of files. A load only makes a later read fast, so no call reports an
 * error: the read meets the same one, and its caller knows what it means.
 */
export interface FileCache {
  /** Those ranges of one file whose read would wait for the disk. Undefined if the system cannot tell. */
  uncached<Range extends FileRange>(ranges: readonly Range[]): Range[] | undefined;
  /**
   * Brings ranges of one file into the cache, at most `MAX_LOAD_BYTES` in all, and waits for them on
   * another thread. `done` is called from the event loop with the parts that were missing, or with
   * undefined if the system cannot tell.
   */
  load(
    ranges: readonly WantedRange[],
    done: (missing: readonly FileRange[] | undefined) => void,
  ): void;
  /** Takes a range out of the cache, if the system allows it. */
  evict(range: FileRange): void;
  /** Whether the process has read from a disk since the last call. Network file systems may not say so. */
  hasUsedDisk(): boolean;
}
