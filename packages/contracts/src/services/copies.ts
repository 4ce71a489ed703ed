/** The mnode calls with which a pipe's target finds its copies. The caller has checked the user's rights. */
import {
  bool,
  count,
  f64,
  list,
  maybe,
  nothing,
  optional,
  string,
  struct,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { service } from '../call.ts';
import { copiesChange, copy, copyOwner } from '../records/copies.ts';
import { tableMetaShape } from './catalog.ts';
import { pipeCall, sourceTable, tableCursor } from './pipes.ts';

/** The copy of another of the source's tables, which has the name that is wanted. */
const holder = optional(copy);

/** What the target has of one of the source's tables. */
const match = union({
  /** It has a copy, of this name. `isShared`: another source without a prefix writes it too. */
  copy: variant(0, { name: string, copy, isShared: bool, holder }),
  /** This table can become its copy. `copy` is what it was a copy of before. */
  unbound: variant(1, { name: string, copy: optional(copy), holder }),
  /** The pipe has dropped its copy, which had the name `lastName`. */
  dropped: variant(2, { lastName: string, copy, holder }),
  missing: variant(3, {}),
  /** If it has a `holder`, it ends once that is known to exist at the source. */
  conflict: variant(4, { reason: string, holder }),
});
export type CopyMatch = TypeOf<typeof match>;

const owned = { db: string, owner: copyOwner };

const matchRequest = struct({
  ...owned,
  schema: sourceTable,
  isSupertable: bool,
  /** Child tables of `schema`. */
  tables: list(sourceTable),
  /** Whether the sender has received tables from this database, and so has those of its other inflows. */
  isMirror: bool,
  /** Whether a copy that the pipe has dropped also matches by name, since a restore changes uids. */
  isRestored: bool,
  /** Set if the source may have forgotten its renames since a time, except of the tables with the uids `kept`. */
  forgotten: maybe(struct({ since: f64, kept: list(f64) })),
});
export type CopyMatchRequest = TypeOf<typeof matchRequest>;

const matches = struct({
  schema: match,
  /** Set if `schema` has a name. */
  meta: maybe(tableMetaShape),
  /** Undefined for the usual case: a copy that is not shared, and has the prefix and the source's name. */
  tables: list(maybe(match)),
});
export type CopyMatches = TypeOf<typeof matches>;

const listed = { name: string, copy: maybe(copy) };
const listing = struct({
  schemas: list(struct({ ...listed, isSupertable: bool, tables: list(struct(listed)) })),
  cursor: tableCursor,
  remaining: count,
});
export type CopyListing = TypeOf<typeof listing>;

/** A part of `feedCalls`. */
export const copyCalls = service('feed', {
  matchCopies: pipeCall(matchRequest, matches, 37),
  /** What a supertable is a copy of for its other owners. */
  otherCopies: pipeCall(struct({ ...owned, uid: f64 }), list(copy), 37),
  /** The next tables that are the owner's copies, or could become so; of all schemas, or of the named one. */
  listCopies: pipeCall(
    struct({ ...owned, schema: maybe(string), after: tableCursor }),
    listing,
    37,
  ),
  putCopies: pipeCall(struct(copiesChange), nothing, 37),
  /** From now on the copies match by name, because the source may use its ids again. */
  forgetSourceIds: pipeCall(struct(owned), nothing, 37),
  undropCopy: pipeCall(struct({ db: string, uid: f64, name: string }), nothing, 37),
});
