import { timeArithmetic } from '@tdnode/common';
import { MAX_CUT_SCHEMAS, type CutSchema, type CutSearch } from '@tdnode/contracts';
import type { Vnode } from '../vnode.ts';

/** Serves `vnode.cutSchemas`. */
export function findCutSchemas({ meta, options }: Vnode, search: CutSearch): CutSchema[] {
  const times = timeArithmetic(options.precision);
  const found: CutSchema[] = [];
  for (const { name, expiry } of meta.schemas()) {
    const { lastCut, removedBefore } = expiry;
    if (lastCut === undefined || name !== (search.supertable ?? name)) continue;
    if (lastCut.version < search.offset || lastCut.atMs < search.sinceMs) continue;
    found.push({ name, beforeMs: Math.ceil(times.toMs(removedBefore)) });
    if (found.length === MAX_CUT_SCHEMAS) break;
  }
  return found;
}
