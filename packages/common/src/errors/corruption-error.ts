/**
 * Thrown when the bytes of a file are not what was written. The file's owner decides how to
 * recover.
 */
export class CorruptionError extends Error {
  override readonly name = 'CorruptionError';
  readonly file: string;
  /** Bytes from the start of the file. */
  readonly offset: number;
  readonly what: string;

  constructor(file: string, offset: number, what: string) {
    super(`${file}: ${what} at byte ${offset}`);
    this.file = file;
    this.offset = offset;
    this.what = what;
  }
}

/** The remedy for damage that no replica can repair. `--repair` comes last, since it gives up rows. */
export const REPAIR_ADVICE =
  'first look for a copy in vnode_bak of each dnode, and in backups (show backups); otherwise taosd --repair keeps what can be read';
