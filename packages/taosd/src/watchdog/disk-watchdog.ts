import {
  isOutOfDescriptors,
  isOutOfSpace,
  withErrorName,
  type DiskHealth,
  type DiskState,
} from '@tdnode/common';

/** The interval of `DiskWatchdog.tick`. */
export const WATCHDOG_TICK_MS = 500;
/** The interval of probes while nothing is wrong. */
const PROBE_INTERVAL_MS = 2000;
/** The consecutive quick probes after which a failed or stalled disk is trusted again. */
const PROBES_TO_RECOVER = 3;

/** The dependencies and settings of a `DiskWatchdog`. */
export interface WatchdogOptions {
  readonly disk: DiskHealth;
  /** Writes to the disk and syncs, without blocking this thread. */
  readonly probe: () => Promise<void>;
  /** `diskTimeout`. */
  readonly stallMs: number;
  readonly onChange: (state: DiskState) => void;
}

/**
 * Decides the state of one disk by probing it. The errors of other threads only bring the next
 * probe forward, because one bad file does not make a bad disk.
 *
 * A slow disk is not stalled while any sync on it completes, however long the probe has to queue.
 * Time is counted in ticks, so that a pause of the whole process is not taken for a stall.
 */
export class DiskWatchdog {
  readonly #options: WatchdogOptions;
  #nowMs = 0;
  #isProbing = false;
  #probeBeganMs = -Infinity;
  /** When the probe began or, if that is later, a sync last completed. */
  #progressMs = 0;
  #quickProbes = 0;
  #seenSyncs = 0;
  #seenErrors = 0;
  #reportedState: DiskState = 'ok';
  /** Each thread's blocking call at the last tick, and when it was first seen. */
  #calls: readonly { readonly call: number; readonly sinceMs: number }[] = [];

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  tick(): void {
    const { disk, stallMs } = this.#options;
    const { syncs, errors, state } = disk.status();
    this.#nowMs += WATCHDOG_TICK_MS;
    disk.ledger.expire(this.#nowMs);
    if (!this.#isProbing || syncs > this.#seenSyncs) this.#progressMs = this.#nowMs;
    this.#seenSyncs = syncs;

    const silentMs = this.#nowMs - this.#progressMs;
    disk.setFigures({ stuckMs: Math.max(silentMs, this.#measureBlockedThreads()) });
    if (silentMs >= stallMs)
      this.#markDown('stalled', `no sync completed within ${stallMs / 1000} s`);
    this.#reportChange();

    const isSuspect = state !== 'ok' || errors > this.#seenErrors;
    const isDue = isSuspect || this.#nowMs - this.#probeBeganMs >= PROBE_INTERVAL_MS;
    if (!isDue || this.#isProbing) return;
    this.#seenErrors = errors;
    void this.#probe();
  }

  /** Returns the longest time for which a thread has been in one call to the disk. */
  #measureBlockedThreads(): number {
    this.#calls = this.#options.disk.calls.map((call, thread) => {
      const before = this.#calls[thread];
      return call !== 0 && call === before?.call ? before : { call, sinceMs: this.#nowMs };
    });
    return this.#nowMs - Math.min(...this.#calls.map(({ sinceMs }) => sinceMs));
  }

  async #probe(): Promise<void> {
    const { disk, probe } = this.#options;
    const wasOk = disk.state === 'ok';
    this.#isProbing = true;
    this.#probeBeganMs = this.#nowMs;
    try {
      await probe();
      // A write that has found the disk full since the probe began is the newer evidence.
      if (!wasOk) this.#markWorking('ok', '');
    } catch (error) {
      this.#onProbeFailed(withErrorName(error as Error));
    }
    this.#isProbing = false;
    this.#reportChange();
  }

  #onProbeFailed(error: Error): void {
    if (isOutOfDescriptors(error)) return; // the probe has not reached the disk
    this.#options.disk.countError();
    if (isOutOfSpace(error)) this.#markWorking('full', error.message);
    else this.#markDown('failed', error.message);
  }

  #markDown(state: 'failed' | 'stalled', reason: string): void {
    this.#quickProbes = 0;
    this.#options.disk.setState(state, reason);
  }

  /** A disk returns only well within the limit that took it out, so one near that limit stays out. */
  #markWorking(state: 'ok' | 'full', reason: string): void {
    const { disk, stallMs } = this.#options;
    const isQuick = this.#nowMs - this.#probeBeganMs < stallMs / 2;
    this.#quickProbes = isQuick ? this.#quickProbes + 1 : 0;
    if (!disk.isDown || this.#quickProbes >= PROBES_TO_RECOVER) disk.setState(state, reason);
  }

  #reportChange(): void {
    const { disk, onChange } = this.#options;
    const { state } = disk;
    if (state !== this.#reportedState) onChange(state);
    this.#reportedState = state;
  }
}
