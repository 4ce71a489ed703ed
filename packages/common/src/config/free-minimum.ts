/** The free space that `minimalDataDirGB` and its two siblings ask of a disk. */
import type { Config } from './parameters.ts';

const GIB = 1024 ** 3;

/**
 * The share of a disk that a default takes at most. Each reaches its full value at 20 GiB. That of
 * the data is the largest, so on a shared disk old undos go before queries fail or the log stops.
 */
const DEFAULT_SHARES = {
  minimalDataDirGB: 1 / 10,
  minimalTmpDirGB: 1 / 20,
  minimalLogDirGB: 1 / 20,
} as const;

/** A parameter that keeps space free. */
export type MinimumName = keyof typeof DEFAULT_SHARES;

/** All such parameters. */
export const MINIMUM_NAMES = Object.keys(DEFAULT_SHARES) as readonly MinimumName[];

/** The value of such a parameter, before the disk's size is known. */
export interface FreeMinimum {
  readonly bytes: number;
  /** The share of a disk that it takes at most. A value from taos.cfg has none. */
  readonly maxShare?: number;
}

/** Reads a minimum from the configuration. */
export function freeMinimumOf(config: Config, name: MinimumName): FreeMinimum {
  const bytes = config[name] * GIB;
  const isDefault = config.defaultMinimums.includes(name);
  return isDefault ? { bytes, maxShare: DEFAULT_SHARES[name] } : { bytes };
}

/** Returns the bytes to keep free on a disk of `totalBytes`, which is 0 if the size is unknown. */
export function minimalFreeBytesOn({ bytes, maxShare }: FreeMinimum, totalBytes: number): number {
  if (maxShare === undefined || totalBytes === 0) return bytes;
  return Math.min(bytes, Math.floor(totalBytes * maxShare));
}
