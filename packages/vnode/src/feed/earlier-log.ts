import { dirname } from 'node:path';
import { CorruptionError, type FileSystem, type NextRead } from '@tdnode/common';
import { recordBytes, recordsIn, type LogPiece } from '@tdnode/wal';

/** `<first version>-<last version>-<last write time>-<bytes>.log` */
const FILE_NAME = /^(\d+)-(\d+)-(\d+)-(\d+)\.log$/;

/** Records with their headers, and the version of the last one. */
export interface CopiedLog {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly last: number;
}

/**
 * WAL records that precede a replica's own WAL, copied from another replica after a snapshot
 * replaced that WAL. They are kept for the change feed and the backup archive, and never replayed.
 * Each file (a `LogPiece`) holds only complete records. See docs/internals/formats/wal.md.
 *
 * All methods can throw I/O errors, and reads also CorruptionError.
 */
export class EarlierLog {
  readonly #fs: FileSystem;
  readonly #folder: string;
  /** Oldest first. */
  #pieces: LogPiece[] = [];

  constructor(fs: FileSystem, folder: string) {
    this.#fs = fs;
    this.#folder = folder;
    for (const name of fs.exists(folder) ? fs.list(folder) : []) {
      const [firstVersion, lastVersion, lastTime, bytes] = (FILE_NAME.exec(name) ?? [])
        .slice(1)
        .map(Number);
      if (firstVersion !== undefined)
        this.#pieces.push({
          firstVersion,
          lastVersion: lastVersion!,
          lastTime: lastTime!,
          bytes: bytes!,
        });
    }
    this.#pieces.sort((a, b) => a.firstVersion - b.firstVersion);
  }

  /** Returns the files that lead up to `version` without a gap, oldest first. */
  before(version: number): readonly LogPiece[] {
    const pieces: LogPiece[] = [];
    for (let i = this.#pieces.length - 1, next = version; i >= 0; i--) {
      const piece = this.#pieces[i]!;
      if (piece.lastVersion + 1 !== next) continue;
      pieces.push(piece);
      next = piece.firstVersion;
    }
    return pieces.reverse();
  }

  /** Returns the records of one file with versions in `[from, to]`. */
  read(piece: LogPiece, from: number, to: number): CopiedLog {
    const path = this.#pathOf(piece);
    const file = new Uint8Array(this.#fs.readFile(path));
    let [start, end, last] = [0, 0, 0];
    for (const { version, offset, payload } of recordsIn(file, path)) {
      if (version === from) start = offset;
      if (version > to) break;
      [end, last] = [offset + recordBytes(payload.length), version];
    }
    if (last !== Math.min(to, piece.lastVersion))
      throw new CorruptionError(path, end, `the file ends before version ${piece.lastVersion}`);
    return { bytes: file.slice(start, end), last };
  }

  /** Locates what `read` reads, which is always the whole file. */
  locate(piece: LogPiece): NextRead {
    return { path: this.#pathOf(piece), position: 0, length: piece.bytes, fileBytes: piece.bytes };
  }

  /** Stores records if they end directly before `version`; otherwise ignores them. */
  prepend(records: Uint8Array, version: number): void {
    const bytes = new Uint8Array(records);
    const all = [...recordsIn(bytes, 'the copied WAL')];
    const last = all.at(-1);
    if (last?.version !== version - 1) return;
    const firstVersion = all[0]!.version;
    const piece = {
      firstVersion,
      lastVersion: last.version,
      lastTime: last.time,
      bytes: bytes.length,
    };
    const fs = this.#fs;
    const unfinished = `${this.#folder}/new`;
    fs.makeFolder(this.#folder);
    const handle = fs.open(unfinished, 'create');
    try {
      handle.write(bytes, 0);
      handle.sync();
    } finally {
      handle.close();
    }
    fs.rename(unfinished, this.#pathOf(piece));
    fs.syncFolder(this.#folder);
    fs.syncFolder(dirname(this.#folder));
    this.#pieces = [piece, ...this.#pieces].sort((a, b) => a.firstVersion - b.firstVersion);
  }

  /** Removes all files except `kept`. */
  keepOnly(kept: readonly LogPiece[]): void {
    const wanted = new Set(kept);
    for (const piece of this.#pieces.filter((one) => !wanted.has(one))) {
      this.#fs.unlink(this.#pathOf(piece));
      this.#pieces.splice(this.#pieces.indexOf(piece), 1);
    }
  }

  get isEmpty(): boolean {
    return this.#pieces.length === 0;
  }

  #pathOf({ firstVersion, lastVersion, lastTime, bytes }: LogPiece): string {
    return `${this.#folder}/${firstVersion}-${lastVersion}-${lastTime}-${bytes}.log`;
  }
}
