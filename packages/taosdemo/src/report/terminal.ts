/** The output of a run: lines on stdout, failures on stderr, and a progress bar on a terminal. */
import { Presets, SingleBar } from 'cli-progress';

/** The interface through which a run prints. */
export interface Terminal {
  /** Prints a line to stdout and the result file. */
  line(text: string): void;
  /** Prints a line to stderr. */
  warn(text: string): void;
  /**
   * Starts a progress bar from 0 to `total`; on a pipe, prints a plain line periodically instead.
   */
  progress(what: string, total: number, unit: string): Progress;
}

/** A running progress indicator. */
export interface Progress {
  /** `note` is extra status to show, such as the latency. */
  update(done: number, note: string): void;
  stop(): void;
}

/** Interval between plain progress lines. */
const LINE_MS = 5_000;
/** Maximum redraw rate of the bar. */
const FRAMES_PER_SECOND = 8;

/** Returns a Terminal on this process's streams. `onLine` also receives each line. */
export function processTerminal(onLine: (text: string) => void): Terminal {
  return {
    line(text) {
      process.stdout.write(`${text}\n`);
      onLine(text);
    },
    warn: (text) => void process.stderr.write(`${text}\n`),
    progress: (what, total, unit) =>
      process.stdout.isTTY ? new Bar(what, total, unit) : new Lines(what, total, unit),
  };
}

class Bar implements Progress {
  readonly #bar: SingleBar;
  readonly #meter = new RateMeter();

  constructor(what: string, total: number, unit: string) {
    this.#bar = new SingleBar(
      {
        format: `${what} {bar} {percentage}% | {value}/{total} ${unit} | {rate} ${unit}/s | {eta_formatted} left{note}`,
        fps: FRAMES_PER_SECOND,
        hideCursor: true,
        stream: process.stdout,
      },
      Presets.shades_classic,
    );
    this.#bar.start(total, 0, { rate: '-', note: '' });
  }

  update(done: number, note: string): void {
    this.#bar.update(done, { rate: this.#meter.rate(done), note: note === '' ? '' : ` | ${note}` });
  }

  stop(): void {
    this.#bar.stop();
  }
}

class Lines implements Progress {
  readonly #what: string;
  readonly #total: number;
  readonly #unit: string;
  readonly #meter = new RateMeter();
  #next = performance.now() + LINE_MS;

  constructor(what: string, total: number, unit: string) {
    this.#what = what;
    this.#total = total;
    this.#unit = unit;
  }

  update(done: number, note: string): void {
    const now = performance.now();
    if (now < this.#next) return;
    this.#next = now + LINE_MS;
    const percent = this.#total === 0 ? 100 : (100 * done) / this.#total;
    process.stdout.write(
      `${this.#what}: ${done} of ${this.#total} ${this.#unit} (${percent.toFixed(1)}%), ` +
        `${this.#meter.rate(done)} ${this.#unit}/s${note === '' ? '' : `, ${note}`}\n`,
    );
  }

  stop(): void {
    // The summary reports the final count.
  }
}

/** Measures the rate of progress over intervals of at least 500 ms. */
class RateMeter {
  #at = performance.now();
  #done = 0;
  #rate = 0;

  rate(done: number): string {
    const now = performance.now();
    if (now - this.#at >= 500) {
      this.#rate = (1000 * (done - this.#done)) / (now - this.#at);
      this.#at = now;
      this.#done = done;
    }
    return this.#rate === 0 ? '-' : String(Math.round(this.#rate));
  }
}
