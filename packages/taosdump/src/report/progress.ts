const FRAME_MS = 200;
const LINE_MS = 5_000;

/** Reports progress: one redrawn line on a terminal, or a new line every five seconds on a pipe. */
export class Progress {
  readonly #what: string;
  readonly #files: number;
  readonly #unit: string;
  readonly #isTty = process.stdout.isTTY;
  readonly #started = performance.now();
  #next = 0;
  #rows = 0;
  #done = 0;

  /** `files` is the total to process. */
  constructor(what: string, files: number, unit = 'files') {
    this.#unit = unit;
    this.#what = what;
    this.#files = files;
    this.#next = this.#started + (this.#isTty ? FRAME_MS : LINE_MS);
  }

  get rows(): number {
    return this.#rows;
  }

  addRows(count: number): void {
    this.#rows += count;
    this.#show();
  }

  addFile(): void {
    this.#done++;
    this.#show();
  }

  /** Clears the progress line. */
  stop(): void {
    if (this.#isTty) process.stdout.write('\r\u001B[K');
  }

  /** Rows per second since the start. */
  get rate(): number {
    const seconds = (performance.now() - this.#started) / 1000;
    return seconds > 0 ? Math.round(this.#rows / seconds) : 0;
  }

  get seconds(): number {
    return (performance.now() - this.#started) / 1000;
  }

  #show(): void {
    const now = performance.now();
    if (now < this.#next) return;
    this.#next = now + (this.#isTty ? FRAME_MS : LINE_MS);
    const text = `${this.#what}: ${this.#done} of ${this.#files} ${this.#unit}, ${this.#rows} rows, ${this.rate} rows/s`;
    process.stdout.write(this.#isTty ? `\r\u001B[K${text}` : `${text}\n`);
  }
}
