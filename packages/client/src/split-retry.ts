/**
 * Retries during a vgroup split. The vnode briefly refuses changes to the tables that are being
 * moved, so they are planned and sent again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, TaosError } from '@tdnode/common';

const PAUSE_MS = 25;
/** 15 s in total: after a crash during a split, the next mnode leader must first abort it. */
const MAX_PAUSES = 600;

/**
 * If `error` is such a refusal and fewer than `MAX_PAUSES` pauses have been made, sleeps and
 * returns true.
 */
export async function pausedForSplit(error: unknown, pauses: number): Promise<boolean> {
  const isRefusal = error instanceof TaosError && error.code === ErrorCode.TDB_TABLE_RECONFIGURE;
  if (!isRefusal || pauses >= MAX_PAUSES) return false;
  await sleep(PAUSE_MS);
  return true;
}

/** Runs `attempt`, which must look up its tables each time, until no split blocks it. */
export async function retryAfterSplit<T>(attempt: () => Promise<T>): Promise<T> {
  for (let pauses = 0; ; pauses++) {
    try {
      return await attempt();
    } catch (error) {
      if (!(await pausedForSplit(error, pauses))) throw error;
    }
  }
}
