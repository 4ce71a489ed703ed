import fs from 'node:fs';
import { isMissingFile } from '@tdnode/common';

/** Maximum number of entries. */
export const MAX_HISTORY = 1000;
const OWNER_ONLY = 0o600;

/**
 * The statement history in `~/.taos_history`, in 2.1.2's format: one entry per line, oldest first.
 * Only the owner can read the file, since statements may contain passwords. Concurrent shells
 * append, and each trims the file on exit. After an I/O error it warns once and keeps entries in
 * memory only.
 */
export class History {
  readonly #file: string;
  readonly #warn: (message: string) => void;
  #entries: string[] = [];
  #isOnDisk = true;

  constructor(file: string, warn: (message: string) => void) {
    this.#file = file;
    this.#warn = warn;
    this.#onDisk(() => (this.#entries = readEntries(file).slice(-MAX_HISTORY)));
  }

  /** The order that readline expects. */
  get newestFirst(): string[] {
    return this.#entries.toReversed();
  }

  /** Appends a statement as one line, unless it equals the last entry. */
  add(statement: string): void {
    const entry = statement.replaceAll(/\s+/g, (run) => (run.includes('\n') ? ' ' : run)).trim();
    if (entry === '' || entry === this.#entries.at(-1)) return;
    this.#entries.push(entry);
    if (this.#entries.length > MAX_HISTORY) this.#entries.shift();
    this.#onDisk(() => fs.appendFileSync(this.#file, `${entry}\n`, { mode: OWNER_ONLY }));
  }

  /** Returns the newest entry that contains `part`, after skipping `skip` distinct matches. */
  find(part: string, skip: number): string | undefined {
    const found = new Set(this.newestFirst.filter((entry) => entry.includes(part)));
    return [...found][skip];
  }

  /** Trims the file to its newest entries. */
  close(): void {
    this.#onDisk(() => {
      const newest = readEntries(this.#file);
      if (newest.length <= MAX_HISTORY) return;
      const text = `${newest.slice(-MAX_HISTORY).join('\n')}\n`;
      fs.writeFileSync(this.#file, text, { mode: OWNER_ONLY });
    });
  }

  #onDisk(work: () => void): void {
    if (!this.#isOnDisk) return;
    try {
      work();
    } catch (error) {
      this.#isOnDisk = false;
      this.#warn(`cannot save the history: ${(error as Error).message}`);
    }
  }
}

function readEntries(file: string): string[] {
  try {
    const lines = fs.readFileSync(file, 'utf8').split('\n');
    return lines.filter((line) => line !== '');
  } catch (error) {
    if (isMissingFile(error)) return [];
    throw error;
  }
}
