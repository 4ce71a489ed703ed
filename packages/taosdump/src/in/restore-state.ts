/**
 * Records the files that an unfinished restore has written, one per line. Each has a fingerprint of
 * its rows and of the identities of the destination tables, so dropping a table or its database
 * invalidates the line.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import path from 'node:path';
import type { RestoreCommand } from '../arguments.ts';

/** A short hash of a list of strings. */
export function fingerprintOf(parts: readonly string[]): string {
  return createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 32);
}

/** The state file. A restore that cannot write it continues, but cannot be resumed. */
export class RestoreState {
  readonly #file: string;
  readonly #lines: ReadonlySet<string>;
  readonly #warn: (line: string) => void;
  #isWritable = true;

  constructor(
    { folder, stateFile, connection: { host, port } }: RestoreCommand,
    warn: (line: string) => void,
  ) {
    this.#file =
      stateFile ?? path.join(folder, `restored-${host.replaceAll(/[^\w.-]/g, '_')}-${port}`);
    this.#lines = new Set(this.#isFile() ? fs.readFileSync(this.#file, 'utf8').split('\n') : []);
    this.#warn = warn;
  }

  isDone(file: string, fingerprint: string): boolean {
    return this.#lines.has(`${file} ${fingerprint}`);
  }

  /** Not synced: a lost line only makes a file be written again. */
  add(file: string, fingerprint: string): void {
    this.#change(() => fs.appendFileSync(this.#file, `${file} ${fingerprint}\n`));
  }

  /** Deletes the state file once the restore is complete. */
  remove(): void {
    if (this.#isFile()) this.#change(() => fs.unlinkSync(this.#file));
  }

  #isFile(): boolean {
    return fs.statSync(this.#file, { throwIfNoEntry: false })?.isFile() === true;
  }

  #change(change: () => void): void {
    if (!this.#isWritable) return;
    try {
      change();
    } catch (error) {
      this.#isWritable = false;
      this.#warn(
        `progress is not saved (${(error as Error).message}); --state chooses another file`,
      );
    }
  }
}
