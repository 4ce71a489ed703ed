import type { DiskReport, DiskUse } from '@tdnode/contracts';
import { sumOf } from '../balance/shares.ts';
import { Trend } from './trend.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/**
 * A rate is measured over each of these windows, and the fastest is used. The shortest soon notices
 * a new writer; the longest notices a slow one, whose flushes are hours apart.
 */
const WINDOWS_MS = [10 * MINUTE_MS, HOUR_MS, 24 * HOUR_MS];

/**
 * Reports are ignored for this long at first: a starting dnode allocates its reserve, which would
 * look like a rapidly filling disk.
 */
const STARTING_MS = 10_000;
/** A smaller change within a window is no trend: a new vnode or some log lines take as much. */
const NOISE_BYTES = 1024 ** 2;
/** The size of a ZFS or btrfs volume wavers by less than this share. */
const RESIZED_SHARE = 0.05;

/**
 * The purposes whose bytes are freed before a write would fail: when their work ends, or by being
 * given up in a shortage.
 */
const PASSING: readonly (keyof DiskUse)[] = [
  'retainedWal',
  'undo',
  'dropped',
  'expired',
  'moved',
  'garbage',
  'replaced',
  'inProgress',
  'temporary',
];

/** An estimate of the share of a WAL's bytes that its flush frees, by compressing the rows. */
const FREED_BY_FLUSH = 3 / 4;

/** When a disk will be full at its present rate. */
export interface Forecast {
  /** The bytes that rows can still take. */
  readonly roomBytes: number;
  /** The rate at which that room shrinks, whatever takes it; 0 if it does not. */
  readonly bytesPerSecond: number;
  /** The time over which that rate was measured; 0 without a rate. */
  readonly spanSeconds: number;
  /** Infinity if the disk is not filling. */
  readonly fullSeconds: number;
}

interface DiskHistory {
  readonly totalBytes: number;
  /** When the first sample is due, in monotonic ms. */
  readonly beginsAt: number;
  readonly trends: readonly Trend[];
}

/**
 * Foretells when each data disk will be full, from the status reports. The history is in the mnode
 * leader's memory, so a new leader has no forecast in its first minute.
 */
export class DiskForecasts {
  /** By dnode id and folder. */
  readonly #histories = new Map<number, ReadonlyMap<string, DiskHistory>>();

  /** `now` is monotonic. */
  onReport(dnodeId: number, disks: readonly DiskReport[], now: number): void {
    const before = this.#histories.get(dnodeId);
    const after = new Map<string, DiskHistory>();
    for (const disk of disks) {
      const { folder, totalBytes } = disk;
      // A disk that is down has old figures, so its history begins anew when it is back.
      if (totalBytes === 0 || disk.state === 'failed' || disk.state === 'stalled') continue;
      const known = before?.get(folder);
      const history =
        known !== undefined && !isResized(known, disk) ? known : newHistory(disk, now);
      after.set(folder, history);
      if (now < history.beginsAt) continue;
      for (const trend of history.trends) trend.note(now, roomOf(disk));
    }
    this.#histories.set(dnodeId, after);
  }

  /** Forgets the dnodes that have left the cluster. */
  keepOnly(dnodes: Pick<ReadonlySet<number>, 'has'>): void {
    for (const id of this.#histories.keys()) if (!dnodes.has(id)) this.#histories.delete(id);
  }

  /** Returns undefined if the disk has not been watched for long enough. */
  of(dnodeId: number, disk: DiskReport): Forecast | undefined {
    const trends = this.#histories.get(dnodeId)?.get(disk.folder)?.trends ?? [];
    const slopes = trends.flatMap((trend) => trend.slope() ?? []);
    if (slopes.length === 0) return undefined;
    const roomBytes = roomOf(disk);
    const falling = slopes.filter((one) => -one.perSecond * one.spanSeconds >= NOISE_BYTES);
    const [steepest] = falling.toSorted((a, b) => a.perSecond - b.perSecond);
    if (steepest === undefined)
      return { roomBytes, bytesPerSecond: 0, spanSeconds: 0, fullSeconds: Infinity };
    const bytesPerSecond = -steepest.perSecond;
    const fullSeconds = roomBytes / bytesPerSecond;
    return { roomBytes, bytesPerSecond, spanSeconds: steepest.spanSeconds, fullSeconds };
  }
}

/**
 * Whether the disk's size has changed. Its history then starts again, because the jump in free
 * space would distort the trend for a whole window.
 */
function isResized(history: DiskHistory, { totalBytes }: DiskReport): boolean {
  return Math.abs(totalBytes - history.totalBytes) > RESIZED_SHARE * history.totalBytes;
}

function newHistory({ totalBytes }: DiskReport, now: number): DiskHistory {
  const trends = WINDOWS_MS.map((windowMs) => new Trend(windowMs));
  return { totalBytes, beginsAt: now + STARTING_MS, trends };
}

/**
 * The bytes that rows can still take. Unlike the free space, this figure hardly changes with
 * flushes, compactions and purges.
 */
function roomOf({ freeBytes, account }: DiskReport): number {
  if (account === undefined) return freeBytes;
  const { use } = account;
  return freeBytes + sumOf(PASSING.map((purpose) => use[purpose])) + FREED_BY_FLUSH * use.wal;
}
