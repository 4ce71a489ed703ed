import type { WriteStream } from 'node:tty';

/** The line is redrawn once per this many files. */
const FILES_PER_UPDATE = 16;

/**
 * A progress line that shows the file being checked. Prints nothing unless the stream is a
 * terminal.
 */
export class Progress {
  readonly #stream: WriteStream;
  #files = 0;

  constructor(stream: WriteStream) {
    this.#stream = stream;
  }

  show(file: string): void {
    if (!this.#stream.isTTY || this.#files++ % FILES_PER_UPDATE !== 0) return;
    const text = `${this.#files} files, ${file}`;
    this.#stream.write(`\r\u001b[K${text.slice(0, Math.max(20, this.#stream.columns - 1))}`);
  }

  clear(): void {
    if (this.#stream.isTTY && this.#files > 0) this.#stream.write('\r\u001b[K');
  }
}
