/** Which tables of a pipe's target are copies of which of its source's. See docs/internals/protocols/pipes.md. */
import {
  bool,
  count,
  f64,
  list,
  optional,
  string,
  struct,
  variant,
  type TypeOf,
} from '@tdnode/codec';

/** The source's id of something that is known only by its name. */
export const NO_SOURCE_ID = 0;

/** The `colId` of a column or tag that a pipe is about to add. Real ids begin at 1. */
export const ANNOUNCED_COL_ID = 0;

/** The inflows with one sending database and one prefix own their copies together. */
export const copyOwner = struct({ id: f64, prefix: string });
export type CopyOwner = TypeOf<typeof copyOwner>;

/** A column or tag of a copy. */
const copiedField = struct({
  colId: count,
  sourceId: count,
  sourceName: string,
  /** Whether the source has dropped it. */
  isDropped: bool,
  /** Whether it may have values from before it became this copy, which a comparison must keep. */
  isReused: bool,
  /** For a column that is known to have been reused, the last stored time that may have such a value. */
  historyEnd: optional(f64),
});
export type CopiedField = TypeOf<typeof copiedField>;

/** A table or supertable that is a copy. */
export const copy = struct({
  uid: f64,
  /** For a child table, its supertable's uid; otherwise `uid`. */
  schemaUid: f64,
  sourceId: f64,
  sourceName: string,
  /** The source's earlier names for it, each with the ms since 1970 at which the next one arrived. */
  formerNames: optional(list(struct({ name: string, until: f64 }))),
  /** Whether the pipe has dropped it, and so may undrop it. */
  isDropped: bool,
  /** A child table has neither. */
  columns: optional(list(copiedField)),
  tags: optional(list(copiedField)),
});
export type Copy = TypeOf<typeof copy>;

/** Forgets the copies with the uids `released`, and adds or replaces `copies`. */
export const copiesChange = {
  db: string,
  owner: copyOwner,
  released: list(f64),
  copies: list(copy),
};

/** The variant of `sdbRecord`. */
export const copyRecords = { putCopies: variant(126, copiesChange, { since: 37 }) };

/** Ends the name of a table or column with this id, once it has made way for another copy. */
export function asideSuffix(id: number): string {
  return `_old${id}`;
}

/** Such as `pump_old17`, for the table or column with the id 17. */
export function asideName(name: string, id: number, maxBytes: number): string {
  const characters = Array.from(name);
  while (Buffer.byteLength(characters.join('') + asideSuffix(id)) > maxBytes) characters.pop();
  return characters.join('') + asideSuffix(id);
}

/** Why a table is stopped, if `what` may be something that the source later called `name`. */
export function forgottenRenameText(what: string, name: string): string {
  const cause = `the source has gone back in time, and ${what} was renamed to ${name}`;
  return `${cause}: repeat that rename first, because any repair goes by the present names`;
}
