import { Level, type Deletion } from '@tdnode/contracts';
import type { SelectEnvironment } from '../select/select.ts';

/**
 * Runs `work`, which deletes rows, and has the pipes that copy deletes repeat it. The mnode is told
 * first, so a delete cannot escape them through a crash.
 */
export async function announceDelete<T>(
  { mnode, featureLevel }: Pick<SelectEnvironment, 'mnode' | 'featureLevel'>,
  rows: Omit<Deletion, 'copiedFrom'> & Partial<Deletion>,
  work: () => Promise<T>,
): Promise<T> {
  if (featureLevel() < Level.pipes || rows.tables?.length === 0) return work();
  const deletion = { copiedFrom: 0, ...rows };
  const ended = await mnode.feed.recordDelete({ deletion, ended: [] });
  try {
    return await work();
  } finally {
    if (ended.length > 0) await mnode.feed.recordDelete({ deletion, ended });
  }
}
