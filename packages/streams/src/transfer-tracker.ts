import type { Clock, Logger } from '@tdnode/common';
import {
  NO_TRANSFER_PROGRESS,
  TRANSFER_TEXT_CHARACTERS,
  type TransferDefinition,
  type TransferProgress,
} from '@tdnode/contracts';
import type { TransferCounts, TransferRun } from './transfer-run.ts';

/** Rates are averages over this many samples. */
const SAMPLES = 10;
const SAMPLE_MS = 1000;
/** Every message of a source may cause another error. */
const LOG_INTERVAL_MS = 10_000;

interface Sample {
  /** Monotonic ms. */
  readonly at: number;
  readonly rows: number;
  readonly bytes: number;
}

/** Turns what the runs of one transfer report into its progress, and logs its errors. */
export class TransferTracker {
  /** Changed in place. */
  readonly progress: { -readonly [K in keyof TransferProgress]: TransferProgress[K] } = {
    ...NO_TRANSFER_PROGRESS,
  };
  readonly #label: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #samples: Sample[];
  #lagSince: number | undefined;
  #logged = { text: '', at: -Infinity };
  #isFailureLogged = false;

  /** `label` names the transfer in the log. */
  constructor(label: string, clock: Clock, logger: Logger) {
    this.#label = label;
    this.#clock = clock;
    this.#logger = logger;
    this.#samples = [{ at: clock.monotonic(), rows: 0, bytes: 0 }];
  }

  /** Returns the handle of a new run. Once `signal` is aborted, only its counts and figures have an effect. */
  begin(definition: TransferDefinition, signal: AbortSignal): TransferRun {
    let state: Parameters<TransferRun['setState']> = ['connecting'];
    let problem: string | undefined;
    const show = (): void => {
      if (signal.aborted) return;
      if (this.progress.status === 'failing' && state[0] === 'connecting') return;
      if (this.#isFailureLogged && state[0] !== 'connecting') this.#logRecovery();
      this.setStatus(problem === undefined ? state[0] : 'degraded', problem ?? state[1]);
    };
    const noteError = (message: string): void => {
      if (!signal.aborted) this.#noteError(message, 'has an error');
    };
    show();
    return {
      definition,
      signal,
      setState: (...next) => {
        state = next;
        show();
      },
      setLag: (since) => {
        if (signal.aborted) return;
        this.#lagSince = since;
        this.#updateLag();
      },
      count: (added) => this.#count(added),
      report: (figures) => void Object.assign(this.progress, figures),
      noteError,
      setProblem: (message) => {
        if (message !== undefined && message !== problem) noteError(message);
        problem = message;
        show();
      },
    };
  }

  /** Replaces both the status and its detail. */
  setStatus(status: TransferProgress['status'], detail = ''): void {
    this.progress.status = status;
    this.progress.detail = detail.slice(0, TRANSFER_TEXT_CHARACTERS);
  }

  /** The status stays `failing` until a later run has connected. */
  fail(reason: string): void {
    this.setStatus('failing');
    if (this.#noteError(reason, 'failed and is retried')) this.#isFailureLogged = true;
  }

  /** Updates the figures that change with time: the lag and the rates. */
  tick(): void {
    this.#updateLag();
    const { progress } = this;
    const at = this.#clock.monotonic();
    if (at - this.#samples.at(-1)!.at < SAMPLE_MS) return;
    const oldest = this.#samples[0]!;
    const perSecond = (added: number): number =>
      Math.round((added * 10_000) / (at - oldest.at)) / 10;
    progress.rowsPerSecond = perSecond(progress.rows - oldest.rows);
    progress.bytesPerSecond = perSecond(progress.bytes - oldest.bytes);
    this.#samples.push({ at, rows: progress.rows, bytes: progress.bytes });
    if (this.#samples.length > SAMPLES) this.#samples.shift();
  }

  #updateLag(): void {
    this.progress.lagMs = Math.max(0, Math.round(this.#clock.now() - (this.#lagSince ?? Infinity)));
  }

  #count({ messages = 0, rows = 0, bytes = 0, rejected = 0 }: TransferCounts): void {
    this.progress.messages += messages;
    this.progress.rows += rows;
    this.progress.bytes += bytes;
    this.progress.rejected += rejected;
  }

  /** Returns whether the error was logged. One that repeats is logged once. */
  #noteError(message: string, outcome: string): boolean {
    const text = message.slice(0, TRANSFER_TEXT_CHARACTERS);
    const at = this.#clock.monotonic();
    this.progress.error = text;
    this.progress.errorAt = this.#clock.now();
    if (text === this.#logged.text || at - this.#logged.at < LOG_INTERVAL_MS) return false;
    this.#logged = { text, at };
    this.#logger.warn('DND', `${this.#label} ${outcome}: ${text}`);
    return true;
  }

  #logRecovery(): void {
    this.#isFailureLogged = false;
    this.#logged.text = '';
    this.#logger.info('DND', `${this.#label} has recovered`);
  }
}
