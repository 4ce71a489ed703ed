/**
 * The space that `minimalDataDirGB`, `minimalTmpDirGB` and `minimalLogDirGB` keep free on a disk.
 */
import type { Config } from './parameters.ts';

const GIB = 1024 ** 3;

/**
 * A parameter that is left at its default keeps at most this share of a disk free. From a disk size
 * of 20 GiB on, each default applies in full. The data folder's share is the largest, so when a
 * shared disk fills up, old undo data is given up before queries fail or logging stops.
 */
const DEFAULT_SHARES = {
  minimalDataDirGB: 1 / 10,
  minimalTmpDirGB: 1 / 20,
  minimalLogDirGB: 1 / 20,
} as const;

/** A parameter that keeps space free. */
export type MinimumName = keyof typeof DEFAULT_SHARES;

/** The value of such a parameter, before the disk's size is known. */
export interface FreeMinimum {
  readonly bytes: number;
  /** Caps `bytes` at this share of the disk. Absent for a value from taos.cfg, which has no cap. */
  readonly maxShare?: number;
}

/** Reads a minimum from the configuration. */
export function freeMinimumOf(config: Config, name: MinimumName): FreeMinimum {
  const bytes = config[name] * GIB;
  const isDefault = config.unset.includes(name);
  return isDefault ? { bytes, maxShare: DEFAULT_SHARES[name] } : { bytes };
}

/** Returns the bytes to keep free on a disk of `totalBytes`, which is 0 if the size is unknown. */
export function minimalFreeBytesOn({ bytes, maxShare }: FreeMinimum, totalBytes: number): number {
  if (maxShare === undefined || totalBytes === 0) return bytes;
  return Math.min(bytes, Math.floor(totalBytes * maxShare));
}
