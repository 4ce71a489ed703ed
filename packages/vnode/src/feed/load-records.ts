/** Lets a feed read yield until its old records are in the system's cache. */
import { SequentialPrefetch, currentPrefetcher, type NextRead } from '@tdnode/common';
import type { Vnode } from '../vnode.ts';
import { CHUNK_BYTES } from './read-chunk.ts';

type Loading = Generator<undefined, void>;

/** Precedes `readChunk`. It yields only if the chunk is old and not cached. */
export function loadChunk(vnode: Vnode, from: number): Loading {
  return load(vnode, () => vnode.log.locate(from, CHUNK_BYTES));
}

/** Yields until the record that proves an offset is cached. Call it before using that proof. */
export function loadProof(vnode: Vnode, offset: number): Loading {
  return load(vnode, () => vnode.proofs.locate(offset));
}

function* load({ fs }: Vnode, locate: () => NextRead | undefined): Loading {
  const prefetcher = currentPrefetcher();
  if (prefetcher === undefined || fs.loads === undefined) return;
  const read = locate();
  if (read === undefined) return;
  const isCached = fs.loads.isCached(read);
  if (isCached === true) return;
  const { path, position, length, fileBytes } = read;
  // Load up to the end of the file only if the system can tell what is cached. Otherwise the
  // reader's next requests would not know that their bytes are loaded, and would gain nothing.
  const end = isCached === undefined ? position + length : fileBytes;
  prefetcher.turnCold();
  const prefetch = new SequentialPrefetch(prefetcher, { path, position, length: end - position });
  if (!prefetch.reach(position + length)) yield undefined;
}
