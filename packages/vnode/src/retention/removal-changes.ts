/** The changes that delete the rows of a `RemovalPlan`. */
import { nextTime, type Precision } from '@tdnode/common';
import type { Change, TimeRange } from '@tdnode/contracts';
import type { Meta } from '../meta/meta.ts';
import type { RemovalLimit, RemovalPlan } from './plan-removal.ts';

/** A table with spared rows is left out of its supertable's delete, and gets its own around them. */
export function deletesOf(
  { deletes }: RemovalPlan,
  limits: ReadonlyMap<number, RemovalLimit>,
  { meta, precision }: { readonly meta: Meta; readonly precision: Precision },
): Change[] {
  const previous = (time: number): number => (precision === 'ns' ? nextTime(time, -1) : time - 1);
  const changes: Change[] = [];
  for (const [uid, { from, before }] of deletes) {
    const whole = { from, to: previous(before) };
    const { isSupertable } = meta.schema(uid)!;
    const spared = [...(limits.get(uid)?.spared ?? [])];
    const exceptUids = spared.map(([tid]) => meta.tables.uid(tid));
    if (spared.length === 0)
      changes.push({ kind: 'deleteRows', uid, isStable: isSupertable, ...whole });
    else if (isSupertable)
      changes.push({ kind: 'deleteRows', uid, isStable: true, ...whole, exceptUids });
    for (const [at, [, kept]] of spared.entries()) {
      const earlier = { from, to: Math.min(whole.to, previous(kept.from)) };
      const later = { from: Math.max(from, kept.to), to: whole.to };
      for (const range of [earlier, later].filter(isFilled))
        changes.push({ kind: 'deleteRows', uid: exceptUids[at]!, isStable: false, ...range });
    }
  }
  return changes;
}

function isFilled({ from, to }: TimeRange): boolean {
  return from <= to;
}
