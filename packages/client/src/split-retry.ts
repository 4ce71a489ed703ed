/**
 * Retries during a vgroup split. The vnode briefly refuses changes to the tables that are being
 * moved (`TDB_TABLE_RECONFIGURE`), so the caller looks the tables up again and resends the changes.
 */
import { ErrorCode, TaosError, type Clock } from '@tdnode/common';

const PAUSE_MS = 25;
/**
 * 15 s in total, because after a crash during a split, the refusals last until the next mnode
 * leader has aborted the split.
 */
const MAX_PAUSES = 600;

/**
 * If `error` is a refusal because of a split and `pauses`, the number of sleeps so far, is below
 * `MAX_PAUSES`, sleeps and returns true: the caller should retry. Otherwise returns false.
 */
export async function pausedForSplit(
  clock: Clock,
  error: unknown,
  pauses: number,
): Promise<boolean> {
  const isRefusal = error instanceof TaosError && error.code === ErrorCode.TDB_TABLE_RECONFIGURE;
  if (!isRefusal || pauses >= MAX_PAUSES) return false;
  await clock.sleep(PAUSE_MS);
  return true;
}

/**
 * Runs `attempt`, which must look up its tables each time, until no split blocks it. After
 * `MAX_PAUSES` retries the refusal is thrown.
 */
export async function retryAfterSplit<T>(clock: Clock, attempt: () => Promise<T>): Promise<T> {
  for (let pauses = 0; ; pauses++) {
    try {
      return await attempt();
    } catch (error) {
      if (!(await pausedForSplit(clock, error, pauses))) throw error;
    }
  }
}
