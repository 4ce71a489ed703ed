import fs from 'node:fs';
import { isMissingFile } from '@tdnode/common';

/** Maximum number of entries. */
export const MAX_HISTORY = 1000;
const OWNER_ONLY = 0o600;
/** Also matches mistyped statements and those of other systems, whose passwords are just as real. */
const SECRET =
  /\b(?:pass(?:word|wd)?|identified|\w{0,32}secret)\b|\btoken\s{0,8}=|:\/\/[^\s:/]{1,64}:[^\s@]{1,256}@/iu;

/**
 * The statement history in `~/.taos_history`, in 2.1.2's format: one entry per line, oldest first.
 * Only the owner can read the file, and it gets no statement that may have a password. Concurrent shells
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
    if (SECRET.test(entry)) return;
    this.#onDisk(() => fs.appendFileSync(this.#file, `${entry}\n`, { mode: OWNER_ONLY }));
  }

  /** Returns the newest entry that contains `part`, after skipping `skip` distinct matches. */
  find(part: string, skip: number): string | undefined {
    const found = new Set(this.newestFirst.filter((entry) => entry.includes(part)));
    return [...found][skip];
  }

  /** Trims the file to its newest entries, and removes the passwords that earlier releases saved. */
  close(): void {
    this.#onDisk(() => {
      const saved = readEntries(this.#file);
      const kept = saved.filter((entry) => !SECRET.test(entry)).slice(-MAX_HISTORY);
      if (kept.length === saved.length) return;
      const text = kept.map((entry) => `${entry}\n`).join('');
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
