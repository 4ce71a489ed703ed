/**
 * `flush database` and `compact`: every replica writes its memtable to segment files, and for
 * `compact` then rewrites all its files. Both happen in the background while writes go on; the
 * coordinator polls the replicas.
 */
import { ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import {
  RedirectError,
  encodeChanges,
  type FlushProgress,
  type FlushRequest,
  type MnodeService,
  type VgroupMeta,
} from '@tdnode/contracts';
import { followingMoves, type LocatedVgroup } from '../catalog/following-moves.ts';
import type { CompareEnvironment } from '../check/compare-replicas.ts';

/** Vgroups that are flushed at the same time. */
const CONCURRENT_VGROUPS = 4;
/** The pause between polls is a tenth of the time waited so far, clamped to these bounds. */
const MIN_POLL_MS = 25;
const MAX_POLL_MS = 500;
/**
 * How long a replica may go without reporting its progress, because it is silent or has not yet
 * applied the version to flush.
 */
const CATCH_UP_MS = 10_000;
/**
 * How long a replica may make no progress. A vnode retries a failing flush indefinitely, for
 * example on a full disk.
 */
const STALL_MS = 600_000;
/**
 * A compaction's backlog (the bytes still to rewrite) shrinks only by whole partitions, so
 * `STALL_MS` is extended by the time that the backlog would take at this rate.
 */
const SLOWEST_BYTES_PER_MS = 1000;

/** The dependencies of a flush, and whether a compaction follows it. */
export interface FlushEnvironment extends CompareEnvironment {
  readonly mnode: Pick<MnodeService, 'database'>;
  readonly compacts: boolean;
  /**
   * Whether an unreachable replica is ignored, provided that another replica of its vgroup is
   * reachable.
   */
  readonly skipsOffline?: boolean;
}

/** The error for a replica that has not responded for `CATCH_UP_MS`. */
class UnresponsiveReplica extends TaosError {}

/**
 * Resolves when all replicas are done. If some fail, the others are still finished, and the error
 * names the first failure and counts the rest.
 */
export async function flushReplicas(
  vgroups: readonly LocatedVgroup[],
  environment: FlushEnvironment,
): Promise<void> {
  const failures: TaosError[] = [];
  const queue = vgroups.values();
  const work = async (): Promise<void> => {
    for (const vgroup of queue) {
      environment.signal.throwIfAborted();
      const own = await followingMoves(vgroup, environment.mnode, {
        run: (current) => flushVgroup(current, environment),
        hasFailure: (errors) => errors.length > 0,
      });
      failures.push(...own);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_VGROUPS }, work));
  environment.signal.throwIfAborted();
  const [first] = failures;
  if (first === undefined) return;
  const more = failures.length > 1 ? `; ${failures.length - 1} more failed` : '';
  throw new TaosError(first.code, first.message, { detail: `${first.detail}${more}` });
}

/**
 * Flushes all replicas of a vgroup and returns their errors. It first writes an empty change, whose
 * version is above that of every acknowledged write; each replica then flushes up to that version.
 */
async function flushVgroup(
  { vgId, replicas }: VgroupMeta,
  environment: FlushEnvironment,
): Promise<TaosError[]> {
  const { vnodes, compacts } = environment;
  const failures: TaosError[] = [];
  const recordFailure = (what: string, error: unknown): void => {
    if (!(error instanceof TaosError)) throw error;
    const detail = `${what} was not ${compacts ? 'compacted' : 'flushed'}: ${errorMessageOf(error)}`;
    failures.push(new TaosError(error.code, error.message, { detail }));
  };
  try {
    const { version } = await vnodes.write(vgId, 'change', encodeChanges([]));
    const offline: TaosError[] = [];
    await Promise.all(
      replicas.map((dnodeId) =>
        flushReplica({ vgId, dnodeId, version, compacts }, environment).catch((error: unknown) => {
          recordFailure(`vgroup ${vgId} on dnode ${dnodeId}`, error);
          if (isOffline(error)) offline.push(failures.at(-1)!);
        }),
      ),
    );
    if (environment.skipsOffline === true && offline.length < replicas.length)
      return failures.filter((failure) => !offline.includes(failure));
  } catch (error) {
    recordFailure(`vgroup ${vgId}`, error);
  }
  return failures;
}

async function flushReplica(request: FlushRequest, environment: CompareEnvironment): Promise<void> {
  const { clock, signal } = environment;
  const startedAt = clock.monotonic();
  let respondedAt = startedAt;
  let progressedAt = startedAt;
  /** The bytes still to compact. Undefined while the replica flushes. */
  let backlog: number | undefined;
  for (;;) {
    signal.throwIfAborted();
    const progress = await pollReplica(request, environment);
    if (progress?.kind === 'done') return;
    const now = clock.monotonic();
    if (progress !== undefined) respondedAt = now;
    if (progress?.kind === 'compacting') {
      if (progress.backlog < (backlog ?? Infinity)) progressedAt = now;
      backlog = progress.backlog;
    }
    if (now - respondedAt >= CATCH_UP_MS)
      throw new UnresponsiveReplica(ErrorCode.APP_NOT_READY, undefined, {
        detail: `the replica is silent, behind version ${request.version}, or has no leader`,
      });
    const limitMs = STALL_MS + Math.floor((backlog ?? 0) / SLOWEST_BYTES_PER_MS);
    if (now - progressedAt >= limitMs) {
      const what =
        backlog === undefined
          ? 'the flush has not finished'
          : `the backlog of ${backlog} bytes has not shrunk`;
      throw notReady(`${what} in ${Math.round(limitMs / 1000)} s; see the dnode's log`);
    }
    await clock.sleep(Math.min(MAX_POLL_MS, Math.max(MIN_POLL_MS, (now - startedAt) / 10)));
  }
}

/** Polls a replica's progress. Returns undefined if it cannot respond now. */
async function pollReplica(
  request: FlushRequest,
  { vnodes }: CompareEnvironment,
): Promise<FlushProgress | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const silence = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), CATCH_UP_MS);
  });
  try {
    return await Promise.race([vnodes.flush(request), silence]);
  } catch (error) {
    if (error instanceof RedirectError) return undefined;
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

function isOffline(error: unknown): boolean {
  if (error instanceof UnresponsiveReplica) return true;
  return error instanceof TaosError && error.code === ErrorCode.RPC_NETWORK_UNAVAIL;
}

function notReady(detail: string): TaosError {
  return new TaosError(ErrorCode.APP_NOT_READY, undefined, { detail });
}
