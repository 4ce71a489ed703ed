/** Tells the mnode where a vnode's oldest rows lie, so that it can keep a database within `max_size`. */
import { timeArithmetic } from '@tdnode/common';
import { MAX_ROW_BINS, NEWEST_SHARE, type OldestRows, type RowBin } from '@tdnode/contracts';
import type { RowSample } from '@tdnode/tsdb';
import { measureInSlices } from '../disk-usage.ts';
import { countedBytesOf } from '../vnode-space.ts';
import type { Vnode } from '../vnode.ts';
import { removableIn } from './size-cuts.ts';

/** How often the flush and the measurement are looked at, and for how long at most. */
const POLL_MS = 20;
const MAX_WAIT_MS = 30_000;

/** The vnode's engine. */
export interface MeasuringEngine {
  /** Returns the vnode, and throws once it no longer leads. */
  current(): Vnode;
  /** Has the vnode's background work run. */
  wake(): void;
}

/** Serves `vnode.oldestRows`. Returns undefined if the size cannot be measured now. */
export async function findOldestRows(
  engine: MeasuringEngine,
  bytes: number,
): Promise<OldestRows | undefined> {
  const vnode = engine.current();
  const { meta, store, options, retention, remover } = vnode;
  // Without its share, a vnode has not found its replaced rows. The mnode is about to send it.
  if (options.maxSize === undefined || options.sizeShare === undefined) return undefined;
  const { removals } = remover;
  const storedBytes = await measureStoredBytes(engine);
  if (storedBytes === undefined) return undefined;

  const current = (): Vnode => engine.current();
  const isRemovable = removableIn(meta);
  // Rows with future times, such as forecasts, are neither removed nor taken for the newest ones.
  const now = retention.timeAt(retention.nowMs);
  const enough = bytes + options.maxSize * NEWEST_SHARE;
  const rowBytes = await measureInSlices(
    current,
    store.oldest.freedBefore(now, isRemovable, enough),
  );
  const samples = await measureInSlices(current, store.oldest.sample(bytes, isRemovable));
  // The size would still count the rows of a removal that the samples have already left out.
  if (remover.removals !== removals || vnode.store !== store) return undefined;

  const times = timeArithmetic(options.precision);
  const past = samples.filter(({ time }) => time < now);
  const bins = binsOf(past, (time) => Math.floor(times.toMs(time)));
  remover.sizeCuts.offer(bins);
  return { sizeBytes: countedBytesOf(vnode, storedBytes), rowBytes, bins };
}

/** The bytes of the rows in files, without any that were deleted or replaced before the call. */
async function measureStoredBytes(engine: MeasuringEngine): Promise<number | undefined> {
  const vnode = engine.current();
  const { store, clock, appliedVersion } = vnode;
  const deadline = clock.monotonic() + MAX_WAIT_MS;
  const waitFor = async <T>(result: () => T | undefined): Promise<T | undefined> => {
    while (engine.current().store === store && clock.monotonic() < deadline) {
      const value = result();
      if (value !== undefined) return value;
      engine.wake();
      await clock.sleep(POLL_MS);
    }
    return undefined;
  };
  // On a full disk the flush may have to wait for the cut, which can remove whole files.
  const isStuck = (): boolean => store.flushError !== undefined && !store.hasUnflushedDeletes;
  const isReady = await waitFor(() => isStuck() || vnode.flushUpTo(appliedVersion) || undefined);
  return isReady && waitFor(store.requestRowBytes());
}

/**
 * Merges neighbouring samples into bins, so that they fit into one response. The samples of one
 * millisecond share a bin.
 */
function binsOf(samples: readonly RowSample[], toMs: (time: number) => number): RowBin[] {
  const samplesPerBin = Math.ceil(samples.length / MAX_ROW_BINS);
  const bins: RowBin[] = [];
  let removableBytes = 0;
  let count = 0;
  for (const [at, { time, bytes }] of samples.entries()) {
    removableBytes += bytes;
    count++;
    const lastMs = toMs(time);
    const next = samples[at + 1];
    if (next !== undefined && (count < samplesPerBin || toMs(next.time) === lastMs)) continue;
    bins.push({ lastMs, removableBytes, stateBytes: 0 });
    removableBytes = 0;
    count = 0;
  }
  return bins;
}
