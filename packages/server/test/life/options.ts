/** Draws the options of the main database. Pure. */
import type { Dice } from '@tdnode/testkit';
import { KEEP_DAYS } from './reference.ts';

/** Longer than any history. */
export const GRACE_SECONDS = 300 * 86_400;
/** A `max_size` that no history reaches. The events that need a lower one set it for a while. */
export const ROOMY_LIMIT = '256MB';

/** The values of each option of `create database`, as SQL spells them. */
const CHOICES = {
  replica: [3, 3, 3, 2, 1],
  quorum: [2],
  days: [1, 1, 2, 5],
  keep: [KEEP_DAYS, 30, 3650],
  cache: [1, 16],
  blocks: [3, 6],
  minrows: [10, 100],
  maxrows: [200, 4096],
  wal: [2, 1],
  fsync: [0, 3000],
  comp: [0, 1, 2],
  cachelast: [0, 3],
  precision: ["'ms'", "'us'", "'ns'"],
  update: [0, 1, 2],
  future: [0, 3],
  vgroups: [0, 1, 2],
  max_size: [0, ROOMY_LIMIT],
  wal_retention_period: [GRACE_SECONDS, 2 * GRACE_SECONDS],
  wal_retention_size: [0, 65_536],
  expire_tables: [0, 1],
  ctime: [30, 3600],
} as const;

/** By the option's name. */
export type Options = { readonly [Name in keyof typeof CHOICES]: number | string };

/** With these, no fault may lose an acknowledged write. */
const DURABLE = { wal: 2, fsync: 0 };

/** A history that `losesPower` syncs every write. */
export function drawOptions(dice: Dice, { losesPower }: { losesPower: boolean }): Options {
  const entries = Object.entries(CHOICES).map(([name, values]) => [name, dice.pick(values)]);
  const drawn = Object.fromEntries(entries) as Options;
  return {
    ...drawn,
    ...(losesPower && DURABLE),
    quorum: Math.min(Number(drawn.quorum), Number(drawn.replica)),
    // An empty table would expire, and the reference does not know when the last rows leave the disk.
    expire_tables: drawn.keep === 3650 ? drawn.expire_tables : 0,
  };
}

/** As they follow `create database d`. */
export function printOptions(options: Partial<Options>): string {
  return Object.entries(options).flat().join(' ');
}
