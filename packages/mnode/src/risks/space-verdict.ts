import type { Forecast } from './disk-forecast.ts';
import type { Verdict } from './risk.ts';
import { spanText } from './span-text.ts';

const DAY_SECONDS = 86_400;
/** Enough warning to order a disk, or to come back from a week away. */
const SOON_SECONDS = 7 * DAY_SECONDS;
/** A forecast beyond this is noise. */
const FORESEEN_SECONDS = 3650 * DAY_SECONDS;
const MIB = 1024 ** 2;

const NEEDS = 'more disk space, or fewer rows (show cluster space)';

/** What is known of the disk of one replica. */
export type DiskOutlook = { readonly dnodeId: number } & (
  | { readonly kind: 'full' }
  | { readonly kind: 'measured'; readonly forecast: Forecast }
  /** `why` is words to follow the disk's name. */
  | { readonly kind: 'unknown'; readonly why: string }
);

type Measured = Extract<DiskOutlook, { kind: 'measured' }>;

/** Judges a database by the first of its disks that will be full. `disks` is not empty. Pure. */
export function spaceVerdict(disks: readonly DiskOutlook[]): Verdict {
  const full = disks.find(({ kind }) => kind === 'full');
  if (full !== undefined)
    return { status: 'full', seconds: 0, detail: `${nameOf(full)} is full`, needs: NEEDS };

  const first = firstToFill(disks.filter((disk) => disk.kind === 'measured'));
  const seconds = first?.forecast.fullSeconds ?? Infinity;
  if (first !== undefined && seconds < SOON_SECONDS)
    return { status: 'full_soon', seconds, detail: fillingText(first), needs: NEEDS };

  // A disk without a forecast may be the first, so the others do not make the database safe.
  const unknown = disks.find((disk) => disk.kind === 'unknown');
  if (unknown !== undefined)
    return { status: 'unknown', detail: `${nameOf(unknown)} ${unknown.why}` };
  if (first === undefined || seconds > FORESEEN_SECONDS)
    return { status: 'ok', detail: 'its disks are hardly filling, if at all' };
  return { status: 'ok', seconds, detail: fillingText(first) };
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
