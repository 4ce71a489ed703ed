/** A split stops changes to the tables that it moves, for a moment. The vnode refuses them, and they are planned and sent again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, TaosError } from '@tdnode/common';

const PAUSE_MS = 25;
/** 15 s of pauses: after a crash during a split, the next mnode leader must first give it up. */
const MAX_PAUSES = 600;

/** Waits, and returns true, if `error` is such a refusal and the caller has not paused too often before. */
export async function pausedForSplit(error: unknown, pauses: number): Promise<boolean> {
  const isRefusal = error instanceof TaosError && error.code === ErrorCode.TDB_TABLE_RECONFIGURE;
  if (!isRefusal || pauses >= MAX_PAUSES) return false;
  await sleep(PAUSE_MS);
  return true;
}

/** Runs `attempt`, which looks its tables up each time, until no split is in its way. */
export async function retryAfterSplit<T>(attempt: () => Promise<T>): Promise<T> {
  for (let pauses = 0; ; pauses++) {
    try {
      return await attempt();
    } catch (error) {
      if (!(await pausedForSplit(error, pauses))) throw error;
    }
  }
}
