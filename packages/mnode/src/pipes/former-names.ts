/** The earlier names of a source's tables. After a restore it has them again, under new uids. Pure. */
import { NO_SOURCE_ID, type Copy, type CopyMatchRequest } from '@tdnode/contracts';
import type { Ownership } from './ownership.ts';

const FORMER_NAMES_MAX = 16;

/** Returns `copy` as it is to be stored in place of `old`. */
export function withFormerNames(copy: Copy, old: Copy | undefined, now: number): Copy {
  if (old === undefined) return copy;
  const formerNames = (old.formerNames ?? []).filter(({ name }) => name !== copy.sourceName);
  if (old.sourceName !== copy.sourceName) formerNames.push({ name: old.sourceName, until: now });
  if (formerNames.length === 0) return copy;
  return { ...copy, formerNames: formerNames.slice(-FORMER_NAMES_MAX) };
}

/** Yields the former names that a source may be using again, with their copies. */
export function* forgottenRenames(
  { own, predecessors }: Ownership,
  { forgotten }: CopyMatchRequest,
): Generator<[name: string, copy: Copy]> {
  if (forgotten === undefined) return;
  const kept = new Set(forgotten.kept);
  // A predecessor's ids mean other tables at this source.
  const inherited = predecessors
    .flatMap(({ renamed }) => [...renamed])
    .map((copy) => ({ ...copy, sourceId: NO_SOURCE_ID }));
  for (const copy of [...own.renamed, ...inherited]) {
    if (copy.isDropped || kept.has(copy.sourceId)) continue;
    for (const { name, until } of copy.formerNames!)
      if (until >= forgotten.since) yield [name, copy];
  }
}
