/** Keeps the sidebar's lists current. */
import { createContext } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import { useListing, type Listing } from '../list.tsx';

/** Tells the lists when to load again. */
export interface CatalogWatch {
  /** Counts the changes to the catalog that were made in this console. */
  readonly changes: number;
  /** Whether the Query page is the current one. */
  readonly isShown: boolean;
}

export const CatalogContext = createContext<CatalogWatch>({ changes: 0, isShown: false });

/** The server announces no changes by other clients, so lists are polled. A costly one waits longer. */
const PAUSE_PER_LOAD_TIME = 20;
const [MIN_PAUSE_MS, MAX_PAUSE_MS] = [4000, 60_000];

/** Like `useListing`. It also loads after a change in this console, and repeatedly while it can be seen. */
export function useCatalog<T>(
  load: (signal: AbortSignal) => Promise<readonly T[]>,
  inputs: readonly unknown[],
): Listing<T> {
  const { changes, isShown } = useContext(CatalogContext);
  /** Undefined while a load runs. */
  const [loadMs, setLoadMs] = useState<number | undefined>();
  const timedLoad = async (signal: AbortSignal): Promise<readonly T[]> => {
    const started = performance.now();
    setLoadMs(undefined);
    try {
      return await load(signal);
    } finally {
      if (!signal.aborted) setLoadMs(performance.now() - started);
    }
  };
  const listing = useListing(timedLoad, [...inputs, changes]);
  useEffect(() => {
    if (loadMs === undefined || !isShown) return undefined;
    const pause = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, loadMs * PAUSE_PER_LOAD_TIME));
    const timer = setInterval(() => {
      if (!document.hidden) listing.reload();
    }, pause);
    return () => clearInterval(timer);
  }, [loadMs, isShown]);
  return listing;
}
