import { ErrorCode, REPAIR_ADVICE, TaosError, errorMessageOf, type VgId } from '@tdnode/common';
import { encodeChanges, type PinnedImage } from '@tdnode/contracts';
import { replicasLeaderFirst, type Context, type VgroupState } from '@tdnode/mnode';
import type { Job } from '../jobs.ts';
import {
  findAllDamage,
  isDamageError,
  waitForRepair,
  type ReplicaPlace,
} from './damaged-replica.ts';
import { PinnedSnapshot } from './pinned-snapshot.ts';

/**
 * A replica is skipped once this many copies have failed on its damaged files, since its disk keeps
 * damaging them.
 */
const DAMAGED_COPIES_MAX = 3;

/** Which replica a snapshot comes from, and which rows. */
export interface SnapshotOptions {
  readonly preferred?: number | undefined;
  /** As in `ImageService.pin`. */
  readonly movingUids?: Uint8Array;
}

/**
 * Pins a snapshot that has every write acknowledged so far: on `preferred` if possible, else on the
 * leader or any other replica. Waits for the repair of a replica that is damaged.
 */
export type TakeSnapshot = (
  vgroup: VgroupState,
  options?: SnapshotOptions,
) => Promise<PinnedSnapshot>;

/**
 * Runs `copy`, and releases the snapshots that it has taken. If it fails on a damaged file, it runs
 * again, and gets the repaired files.
 */
export async function withSnapshots<T>(
  context: Context,
  job: Job,
  copy: (take: TakeSnapshot) => Promise<T>,
): Promise<T> {
  const spoiled: ReplicaPlace[] = [];
  for (;;) {
    const taken: PinnedSnapshot[] = [];
    try {
      return await copy(async (vgroup, options = {}) => {
        const snapshot = await takeSnapshot({ context, job, spoiled }, vgroup, options);
        taken.push(snapshot);
        return snapshot;
      });
    } catch (error) {
      if (job.signal.aborted || !taken.some(({ isDamaged }) => isDamaged)) throw error;
      context.logger.warn('MND', `job ${job.id} waits for a repair: ${errorMessageOf(error)}`);
      // The rest of this attempt will not be copied.
      job.totalBytes = job.doneBytes;
    } finally {
      await Promise.all(taken.map((snapshot) => snapshot.release()));
    }
    for (const snapshot of taken.filter(({ isDamaged }) => isDamaged)) {
      spoiled.push(snapshot);
      await findAllDamage(context, job, snapshot);
    }
  }
}

interface Copying {
  readonly context: Context;
  readonly job: Job;
  /** The replica of each earlier snapshot that had a damaged file. */
  readonly spoiled: readonly ReplicaPlace[];
}

async function takeSnapshot(
  copying: Copying,
  vgroup: VgroupState,
  { preferred, ...selection }: SnapshotOptions,
): Promise<PinnedSnapshot> {
  const { context, job } = copying;
  const { cluster, vnodes } = context;
  const vgId = vgroup.vgId as VgId;
  const { version } = await vnodes.write(vgId, 'change', encodeChanges([]));
  const replicas = replicasLeaderFirst(cluster, vgroup)
    .filter((id) => cluster.liveness.isOnline(id))
    .sort((a, b) => Number(b === preferred) - Number(a === preferred));
  const problems: string[] = [];
  let damaged = 0;
  for (const dnodeId of replicas) {
    try {
      const image = await pinRepaired(
        copying,
        { vgId, dnodeId },
        { minVersion: version, ...selection },
      );
      return new PinnedSnapshot(context, vgId, dnodeId, image);
    } catch (error) {
      job.signal.throwIfAborted();
      problems.push(`dnode ${dnodeId}: ${errorMessageOf(error)}`);
      if (isDamageError(error)) damaged++;
    }
  }
  const areAllDamaged = damaged === vgroup.replicas.length;
  if (areAllDamaged) problems.push(REPAIR_ADVICE);
  const code = areAllDamaged ? ErrorCode.TDB_FILE_CORRUPTED : ErrorCode.MND_VGROUP_NOT_READY;
  throw new TaosError(code, undefined, {
    detail: `no replica of vgroup ${vgId} can be copied: ${problems.join('; ') || 'all are offline'}`,
  });
}

async function pinRepaired(
  { context, job, spoiled }: Copying,
  replica: ReplicaPlace,
  request: { readonly minVersion: number } & Pick<SnapshotOptions, 'movingUids'>,
): Promise<PinnedImage> {
  const { vgId, dnodeId } = replica;
  const failures = spoiled.filter((one) => one.vgId === vgId && one.dnodeId === dnodeId).length;
  if (failures >= DAMAGED_COPIES_MAX)
    throw new TaosError(ErrorCode.MND_APP_ERROR, undefined, {
      detail: `${failures} copies have met new damage; check its disk, and run check database`,
    });
  const pin = (): Promise<PinnedImage> => context.images(dnodeId).pin({ vgId, ...request });
  try {
    return await pin();
  } catch (error) {
    if (!isDamageError(error)) throw error;
  }
  await waitForRepair(context, job, replica);
  return pin();
}
