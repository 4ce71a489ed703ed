/**
 * How far a pipe is. The target stores it, so that it goes back with the target's data if that is
 * dropped or restored.
 */
import {
  bool,
  decode,
  encode,
  f64,
  list,
  maybe,
  string,
  struct,
  u8,
  type ObjectOf,
} from '@tdnode/codec';
import {
  positionsOf,
  storedFeedOffsets,
  tableCursor,
  type FeedOffsets,
  type TransferDefinition,
} from '@tdnode/contracts';
import { FIRST_TABLE } from '../protocol/tables.ts';
import { ALL_TIMES, SAVED_ENTRIES_MAX, backlogEntry } from './backlog.ts';

/** The level at which both versions of a stored progress are encoded. */
const PROGRESS_LEVEL = 36;

const firstFields = {
  /** These two identify the pipe among those that have had its name. */
  uid: f64,
  created: f64,
  /** The target has all changes before these, except those of the tables below. */
  offsets: storedFeedOffsets,
  /** The tables after it are yet to be compared; undefined if none is. */
  cursor: maybe(tableCursor),
};

const fields = {
  ...firstFields,
  backlog: list(backlogEntry),
  /** Whether `cursor` is that of a pass which only tells the target the tables' ids. */
  isSendingIds: bool,
  /**
   * Whether the target has been told the ids, or will have been when `cursor` ends. It is false only
   * in a stored progress from a time when either cluster was below level 37.
   */
  hasIds: bool,
  /** Whether the source may have gone back in time, so that the target's values may be the newer. */
  isBehind: bool,
  /** The version of the last repair that has begun. */
  repair: f64,
  /** The highest version of a removal that was carried out. */
  lastRemoval: f64,
  /** The stored time of the moment at which a delete or drop was last left out. */
  lastUncopiedDelete: maybe(f64),
  /** A removal that is half done, and the name of the last table that it has dealt with. */
  removing: maybe(struct({ id: string, after: string })),
  /** Whether the copy is in doubt until a check has ended. */
  isCheckDue: bool,
  /** An unfinished check: the mnode's version at its start, and its last table. */
  checking: maybe(struct({ since: f64, cursor: tableCursor })),
  /** When the last check ended, in ms since 1970. */
  checkedAt: f64,
};
/** A run changes it in place. */
export type Progress = {
  -readonly [K in keyof ObjectOf<typeof fields>]: ObjectOf<typeof fields>[K];
};

/** A target may still store this from a sender at level 36. */
const version1 = struct({ version: u8, ...firstFields, pending: list(string) });
const version2 = struct({ version: u8, ...fields });

type Identity = Pick<TransferDefinition, 'uid' | 'created'>;

/** The progress of a pipe that has sent nothing. */
export function newProgress({ uid, created }: Identity): Progress {
  return {
    uid,
    created,
    offsets: [],
    cursor: FIRST_TABLE,
    backlog: [],
    isSendingIds: false,
    hasIds: true,
    isBehind: false,
    repair: 0,
    lastRemoval: 0,
    lastUncopiedDelete: undefined,
    removing: undefined,
    isCheckDue: false,
    checking: undefined,
    checkedAt: created,
  };
}

/** The bytes for the target. */
export function encodeProgress(whole: Progress): Uint8Array {
  const progress = whole.backlog.length > SAVED_ENTRIES_MAX ? comparingAll(whole) : whole;
  return encode(version2, { ...progress, version: 2 }, PROGRESS_LEVEL);
}

/** Returns undefined if the bytes are empty. They may be from an earlier pipe of the same name. */
export function decodeProgress(bytes: Uint8Array): Progress | undefined {
  if (bytes[0] === 2) return decode(version2, bytes, PROGRESS_LEVEL);
  if (bytes[0] !== 1) return undefined;
  const { pending, ...old } = decode(version1, bytes, PROGRESS_LEVEL);
  const entry = { state: 'due', range: ALL_TIMES, problem: '', since: old.created } as const;
  const backlog = pending.map((name) => ({ ...entry, table: { name }, schema: { name } }));
  return { ...newProgress(old), ...old, backlog, hasIds: false };
}

/** Whether a progress is this pipe's own. */
export function isProgressOf({ uid, created }: Identity, progress: Progress): boolean {
  return progress.uid === uid && progress.created === created;
}

/** Covers a backlog that is too long to store. */
function comparingAll(progress: Progress): Progress {
  const backlog = progress.backlog
    .filter(({ state }) => state === 'lost')
    .slice(0, SAVED_ENTRIES_MAX);
  return { ...progress, cursor: FIRST_TABLE, isSendingIds: false, backlog };
}

/**
 * Returns the vgroups in which `offsets` lie before `goal`, each with the write time of its last
 * copied record, or 0.
 */
export function behind(offsets: FeedOffsets, goal: FeedOffsets): Map<number, number> {
  const positions = positionsOf(offsets);
  return new Map(
    goal
      .filter(([vgId, end]) => (positions.get(vgId)?.offset ?? 0) < end)
      .map(([vgId]) => [vgId, positions.get(vgId)?.history?.time ?? 0]),
  );
}
