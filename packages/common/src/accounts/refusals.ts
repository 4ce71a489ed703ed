/** The reasons for which an account does not get what it asks for. */
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';
import { CEILING } from './admission.ts';
import type { Owner } from './owner.ts';
import {
  MAX_ACCOUNTS,
  isMemory,
  type Census,
  type Resource,
  type ResourcePool,
} from './resource-pool.ts';

const NAMES: Readonly<Record<Resource, string>> = {
  queries: 'query memory (queryBufferSize)',
  buffers: 'buffers (a quarter of memoryLimit)',
  input: 'memory for large messages (a share of memoryLimit)',
  threads: 'a thread',
  disk: 'temporary files (maxTmpDirGB)',
};
const USER_MEMORY = "its user's memory (userMemoryLimit)";

/** A request for `bytes` more than the owner has in the census. */
export interface Growth {
  readonly pool: ResourcePool;
  readonly resource: Resource;
  readonly census: Census;
  readonly owner: Owner;
  readonly bytes: number;
}

const ALONE = 'this request or session alone needs';

/** Whether an error is that of `neverFits`, so that the same request will get it again. */
export function isNeverFitting({ code, detail }: TaosError): boolean {
  return code === ErrorCode.QRY_NOT_ENOUGH_BUFFER && detail?.startsWith(ALONE) === true;
}

/** Refuses work that would not fit even if it were alone. The current limit plays no part. */
export function neverFits({ pool, resource, census, owner, bytes }: Growth): TaosError | undefined {
  if (!isMemory(resource)) return undefined;
  const own = census.holders.get(owner.id);
  const check = (held: number, cap: number, name: string): TaosError | undefined =>
    held + bytes <= cap
      ? undefined
      : refused(
          `${ALONE} ${held + bytes} bytes of ${name}, and the dnode allows ${cap}: use fewer rows, columns, groups or open statements, or raise the limit`,
        );
  return (
    check(own?.memoryBytes ?? 0, pool.userCapBytes, USER_MEMORY) ??
    check(own?.bytes ?? 0, pool.capBytes(resource), NAMES[resource])
  );
}

/** A session may keep memory without ever waiting, so what sessions hold together is bounded. */
export function sessionsAreFull(growth: Growth): TaosError | undefined {
  const { pool, resource, census, owner, bytes } = growth;
  const held = { byAll: bytes, byUser: bytes, userMemory: bytes };
  for (const holder of census.holders.values()) {
    if (holder.since > 0 || holder.isWaiting) continue;
    held.byAll += holder.bytes;
    if (holder.user !== owner.user) continue;
    held.byUser += holder.bytes;
    held.userMemory += holder.memoryBytes;
  }
  const full = (total: number, name: string): TaosError =>
    refused(
      `this session and others would hold ${total} bytes of ${name}: close results, statements or consumers, or retry later`,
    );
  if (isMemory(resource) && held.userMemory > pool.userCapBytes)
    return full(held.userMemory, USER_MEMORY);
  const cap = pool.capBytes(resource);
  // Sessions stay halfway below the ceiling, at which queries would stop.
  const isFull = held.byUser > cap || held.byAll > (cap * (1 + CEILING)) / 2;
  return isFull ? full(held.byAll, NAMES[resource]) : undefined;
}

const QUEUE_TIMEOUT = '(queueTimeout)';

/** Whether work has failed for its own need of memory or temporary space, and not by waiting for others. */
export function isTooLarge(error: unknown): boolean {
  if (!(error instanceof TaosError) || error.detail?.includes(QUEUE_TIMEOUT) === true) return false;
  return (
    error.code === ErrorCode.QRY_NOT_ENOUGH_BUFFER || error.code === ErrorCode.QRY_NO_DISKSPACE
  );
}

/** The error of work whose turn has not come in time. It names the limit that is fuller. */
export function waitedTooLong(pool: ResourcePool, resource: Resource, { user }: Owner): TaosError {
  const userShare = isMemory(resource) ? pool.memoryOf(user) / pool.userCapBytes : 0;
  const share = pool.takenBytes(resource) / pool.limitBytes(resource);
  const name = userShare > share ? USER_MEMORY : NAMES[resource];
  return refused(
    `the request waited ${pool.maxWaitMs / 1000} s ${QUEUE_TIMEOUT} for ${name}: retry later, or close results, statements or consumers`,
  );
}

/** The error of a spill beyond `maxTmpDirGB`. */
export function diskIsFull(pool: ResourcePool): TaosError {
  const use = `${pool.takenBytes('disk')} of ${pool.limitBytes('disk')} bytes`;
  return new TaosError(ErrorCode.QRY_NO_DISKSPACE, undefined, {
    detail: `rows that do not fit in memory spill to disk, but the queries of this dnode use ${use} there (maxTmpDirGB); narrow the time range, or add a limit`,
  });
}

/** The error of a pool without a free row. */
export function tooManyAccounts(): TaosError {
  return refused(`${MAX_ACCOUNTS} requests and sessions hold memory: retry later`);
}

function refused(detail: string): TaosError {
  return new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER, undefined, { detail });
}
