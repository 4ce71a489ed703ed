/** Tells the mnode where a vnode's oldest rows lie, so that it can keep a database within `max_size`. */
import { isStateTableName, timeArithmetic } from '@tdnode/common';
import { MAX_ROW_BINS, type OldestRows, type RowBin } from '@tdnode/contracts';
import type { RowClass, RowSample } from '@tdnode/tsdb';
import { measureInSlices } from '../disk-usage.ts';
import type { Meta } from '../meta/meta.ts';
import type { Vnode } from '../vnode.ts';

/** Serves `vnode.oldestRows`. `current` returns the vnode, and throws once it no longer leads. */
export async function findOldestRows(
  current: () => Vnode,
  bytes: number,
): Promise<OldestRows | undefined> {
  return measureInSlices(current, oldestRowsOf(current(), bytes));
}

function* oldestRowsOf(vnode: Vnode, bytes: number): Generator<void, OldestRows | undefined> {
  const { meta, store, options, retention } = vnode;
  const samples = yield* store.oldestRows(bytes, (tid) => classOf(meta, tid));
  if (samples === undefined) return undefined;
  const times = timeArithmetic(options.precision);
  const now = retention.timeAt(retention.nowMs);
  // Rows with future times, such as forecasts, are left out. A cut thus never passes the present,
  // even if those rows take all the space.
  const past = samples.filter(({ time }) => time < now);
  const { sizeBytes = 0, live, expired } = vnode.space;
  const bins = binsOf(past, (time) => Math.floor(times.toMs(time)));
  return { sizeBytes, rowBytes: live + expired, bins };
}

function classOf(meta: Meta, tid: number): RowClass {
  const schema = meta.schemaOf(tid);
  if (schema === undefined) return 'uncounted';
  const { hidden, moved } = meta.marks;
  const uid = meta.tables.uid(tid);
  if (hidden.has(uid) || hidden.has(schema.uid) || moved.has(uid)) return 'uncounted';
  return isStateTableName(schema.name) ? 'spared' : 'removable';
}

/**
 * Merges neighbouring samples into bins, so that they fit into one response. The samples of one
 * millisecond share a bin.
 */
function binsOf(samples: readonly RowSample[], toMs: (time: number) => number): RowBin[] {
  const samplesPerBin = Math.ceil(samples.length / MAX_ROW_BINS);
  const bins: RowBin[] = [];
  let removableBytes = 0;
  let stateBytes = 0;
  let count = 0;
  for (const [at, { time, bytes, isRemovable }] of samples.entries()) {
    if (isRemovable) removableBytes += bytes;
    else stateBytes += bytes;
    count++;
    const lastMs = toMs(time);
    const next = samples[at + 1];
    if (next !== undefined && (count < samplesPerBin || toMs(next.time) === lastMs)) continue;
    bins.push({ lastMs, removableBytes, stateBytes });
    removableBytes = 0;
    stateBytes = 0;
    count = 0;
  }
  return bins;
}
