/** The configuration that a vnode is created with and stores as its config.json. */
import { crc32 } from 'node:zlib';
import { bool, count, f64, list, optional, since, struct, type TypeOf } from '@tdnode/codec';
import type { DbOptions } from '@tdnode/common';
import { MAX_REPLICAS } from '../limits.ts';
import { dbOptions, endPoint, feedKeep, name, vgId, type FeedKeep } from '../values.ts';

const MAX_SUPERTABLE_KEEPS = 1_000_000;

/** A dnode and where it listens. */
export const dnodeAddress = struct({ dnodeId: count, endPoint });
export type DnodeAddress = TypeOf<typeof dnodeAddress>;

/** The number of days for which a supertable's rows are kept. */
const supertableKeep = struct({
  uid: f64,
  days: f64,
  /** Whether `days` also applies if the database's `keep` is shorter. */
  outlivesDb: since(37, bool),
});
export type SupertableKeep = TypeOf<typeof supertableKeep>;

/** The days for which a table's rows are kept, given its supertable's own `keep`, if any. */
export function keepDaysOf({ keep }: DbOptions, own: SupertableKeep | undefined): number {
  return own?.outlivesDb === true ? own.days : Math.min(keep[2], own?.days ?? Infinity);
}

/** The configuration of a vnode. */
export const vnodeConfig = struct({
  vgId,
  db: name,
  options: dbOptions,
  /** In the order of `show vgroups`. */
  replicas: list(dnodeAddress, MAX_REPLICAS),
  /** Supertables with their own `keep`. Omitted if there are none. */
  stableKeeps: optional(list(supertableKeep, MAX_SUPERTABLE_KEEPS)),
  /** Omitted if the database has no topic and no continuous query reads it. */
  feedKeep: optional(feedKeep),
});
export type VnodeConfig = TypeOf<typeof vnodeConfig>;

/** A checksum of a vnode's options and retention, which the mnode compares with its own. */
export function optionsHash(
  options: DbOptions,
  supertableKeeps: readonly SupertableKeep[] = [],
  feed?: FeedKeep,
): number {
  // Vnodes are not sent `vgroups`.
  const sent = Object.keys(options).filter((key) => key !== 'vgroups');
  const names = sent.sort() as (keyof DbOptions)[];
  const keeps = supertableKeeps.map(({ uid, days }) => `${uid}=${days}`).sort();
  if (feed !== undefined) keeps.push(`feed=${feed.ms},${feed.bytes}`);
  return crc32([...names.map((key) => `${key}=${String(options[key])}`), ...keeps].join(';'));
}
