import { yieldToEventLoop } from '@tdnode/common';
import { UsageOwner, type DiskUsage } from '@tdnode/contracts';
import type { Meta } from './meta/meta.ts';
import { outdatedPlacement } from './meta/table-marks.ts';
import type { Vnode } from './vnode.ts';

/** Short, because all vnodes of an engine may be measured at once. */
const SLICE_MS = 1;

/** Serves `vnode.diskUsage`. `current` returns the vnode, and throws once it no longer leads. */
export async function measureDiskUsage(
  current: () => Vnode,
  lastSplit: number,
): Promise<DiskUsage[]> {
  const { meta } = current();
  const usages = await measureUsage(current, (tid) => usageOwnerOf(meta, tid, lastSplit));
  if (meta.marks.purgedSplit > lastSplit) throw outdatedPlacement(meta.marks.purgedSplit);
  return Array.from(usages, ([owner, usage]) => ({ owner, ...usage }));
}

/** Runs `Store.usage` in time slices. */
export function measureUsage(
  current: () => Vnode,
  ownerOf: (tid: number) => number,
): Promise<ReadonlyMap<number, Omit<DiskUsage, 'owner'>>> {
  return measureInSlices(current, current().store.usage(ownerOf));
}

/** Runs a pass over the current store's files in time slices. */
export async function measureInSlices<Result>(
  current: () => Vnode,
  pass: Generator<void, Result>,
): Promise<Result> {
  const vnode = current();
  const { store, clock } = vnode;
  const steps = store.inBackground(pass);
  try {
    let sliceEnd = clock.monotonic() + SLICE_MS;
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      if (!steps.isParked && clock.monotonic() < sliceEnd) continue;
      await (steps.isParked ? steps.unparked() : yieldToEventLoop());
      // The vnode was reopened, so these files may be gone. The router asks again.
      if (current().store !== store) throw current().redirect();
      sliceEnd = clock.monotonic() + SLICE_MS;
    }
    return step.value;
  } catch (error) {
    vnode.healer.noteError(error);
    throw error;
  } finally {
    steps.close();
  }
}

/** The coordinator recognizes a dropped supertable, whose uid has no name. */
function usageOwnerOf(meta: Meta, tid: number, lastSplit: number): number {
  const schema = meta.schemaOf(tid);
  if (schema === undefined || meta.marks.excludes(meta.tables.uid(tid), lastSplit))
    return UsageOwner.droppedTables;
  return schema.isSupertable ? schema.uid : UsageOwner.normalTables;
}
