import { exactSize } from '@tdnode/common';
import { printName } from '@tdnode/sql';
import type { Forecast } from './disk-forecast.ts';
import type { Verdict } from './risk.ts';
import { spanText } from './span-text.ts';

const DAY_SECONDS = 86_400;
/** Enough warning to order a disk, or to come back from a week away. */
const SOON_SECONDS = 7 * DAY_SECONDS;
/** A forecast beyond this is noise. */
const FORESEEN_SECONDS = 3650 * DAY_SECONDS;
const MIB = 1024 ** 2;

/** A limit is advised only for a database with this share of a disk's rows. It would not help a smaller one. */
const LARGE_SHARE = 1 / 10;
/**
 * An advised limit lets the databases grow by `GROWTH_SHARE` of the disk's remaining room. On a
 * full disk, it shrinks the database to `SHRUNK_SHARE` of its size.
 */
const GROWTH_SHARE = 1 / 2;
const SHRUNK_SHARE = 3 / 4;

const NEEDS = 'more disk space, or fewer rows (show cluster space)';

/** What is known of the disk of one replica. */
export type DiskOutlook = {
  readonly dnodeId: number;
  /** What the rows of all databases take on it. */
  readonly rowBytes?: number;
} & (
  | { readonly kind: 'full' }
  | { readonly kind: 'measured'; readonly forecast: Forecast }
  /** `why` is words to follow the disk's name. */
  | { readonly kind: 'unknown'; readonly why: string }
);

/** The database whose disks are judged. */
export interface SizedDatabase {
  readonly name: string;
  readonly sizeBytes: number;
  readonly maxSize: number | undefined;
}

type Measured = Extract<DiskOutlook, { kind: 'measured' }>;

/** Judges a database by the first of its disks that will be full. `disks` is not empty. Pure. */
export function spaceVerdict(disks: readonly DiskOutlook[], db: SizedDatabase): Verdict {
  const full = disks.find(({ kind }) => kind === 'full');
  if (full !== undefined)
    return { status: 'full', seconds: 0, ...mendOf(full, db, `${nameOf(full)} is full`) };

  const first = firstToFill(disks.filter((disk) => disk.kind === 'measured'));
  const seconds = first?.forecast.fullSeconds ?? Infinity;
  if (first !== undefined && seconds < SOON_SECONDS)
    return { status: 'full_soon', seconds, ...mendOf(first, db, fillingText(first)) };

  // A disk without a forecast may be the first, so the others do not make the database safe.
  const unknown = disks.find((disk) => disk.kind === 'unknown');
  if (unknown !== undefined)
    return { status: 'unknown', detail: `${nameOf(unknown)} ${unknown.why}` };
  if (first === undefined || seconds > FORESEEN_SECONDS)
    return { status: 'ok', detail: 'its disks are hardly filling, if at all' };
  return { status: 'ok', seconds, detail: fillingText(first) };
}

/** Advises a `max_size` with which the database leaves room on this disk. */
function mendOf(
  disk: DiskOutlook,
  { name, sizeBytes, maxSize }: SizedDatabase,
  detail: string,
): Omit<Verdict, 'status'> {
  const rowBytes = Math.max(disk.rowBytes ?? 0, MIB);
  const factor =
    disk.kind === 'measured'
      ? 1 + (GROWTH_SHARE * disk.forecast.roomBytes) / Math.max(rowBytes, sizeBytes)
      : SHRUNK_SHARE;
  const advised = Math.floor((sizeBytes * factor) / MIB) * MIB;
  if (maxSize !== undefined && maxSize <= advised) {
    const own = `this database stops growing at its max_size of ${exactSize(maxSize)}`;
    return { detail: `${detail}; ${own}`, needs: NEEDS };
  }
  if (sizeBytes < rowBytes * LARGE_SHARE || advised === 0) return { detail, needs: NEEDS };
  return {
    detail: `${detail}; add space, or let the remedy remove the oldest rows`,
    remedy: `alter database ${printName(name)} max_size ${exactSize(advised)}`,
  };
}

function firstToFill(disks: readonly Measured[]): Measured | undefined {
  const filling = disks.filter(({ forecast }) => forecast.fullSeconds < Infinity);
  return filling.toSorted((a, b) => a.forecast.fullSeconds - b.forecast.fullSeconds)[0];
}

function fillingText(disk: Measured): string {
  const { roomBytes, bytesPerSecond, spanSeconds, fullSeconds } = disk.forecast;
  const room = `has room for ${Math.floor(roomBytes / MIB)} MiB`;
  const daily = Math.ceil((bytesPerSecond * DAY_SECONDS) / MIB);
  const rate = `has filled by ${daily} MiB a day over the last ${spanText(spanSeconds)}`;
  return `${nameOf(disk)} is full in ${spanText(fullSeconds)}: it ${room}, and ${rate}`;
}

function nameOf({ dnodeId }: DiskOutlook): string {
  return `the disk of dnode ${dnodeId}`;
}
