/** Records about users. `putUser` leaves a user's grants, tokens and dialect as they are. */
import {
  bool,
  copiedBytes,
  f64,
  fixedBytes,
  list,
  mapped,
  maybe,
  oneOf,
  optional,
  since,
  string,
  struct,
  structOf,
  transient,
  u8,
  variant,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import {
  RIGHTS,
  grantedRights,
  isTdengineDialect,
  rightsOf,
  type Grant,
  type TdengineDialect,
} from '@tdnode/common';
import { privilege, sqlDialect } from '../values.ts';
import { inflowScope } from './inflows.ts';

const token = struct({
  /** Unique in the cluster. */
  name: string,
  /** SHA-256 of the token. */
  hash: fixedBytes(32),
  isEnabled: bool,
  /** Ms since 1970. */
  created: f64,
  /** Ms since 1970, or 0 for never. */
  expires: f64,
  /** If set, the token is no login, and serves only pipes that write there. */
  inflow: since(37, inflowScope),
});
export type TokenState = TypeOf<typeof token>;

const Right = { read: 1, write: 2, insert: 4 } as const;

function bitsOf(grant: Grant): number {
  return rightsOf(grant).reduce((bits, right) => bits | Right[right], 0);
}

function rightsIn(bits: number): Omit<Grant, 'db'> {
  return grantedRights(RIGHTS.filter((right) => (bits & Right[right]) !== 0));
}

const grant = mapped(
  'grant',
  struct({ db: string, rights: u8 }),
  (value: Grant) => ({ db: value.db, rights: bitsOf(value) }),
  ({ db, rights }) => ({ db, ...rightsIn(rights) }),
);

/**
 * Rights on a supertable, table or view. The grant is in force while the database has an object of
 * this name and creation time. So it returns with an undrop or a restore, which keep that time, and
 * does not pass to a new table of the same name.
 */
export interface TableGrant extends Grant {
  readonly table: string;
  /** Whole ms since 1970. */
  readonly created: number;
  /** The SQL of a condition on tags, or empty. */
  readonly condition: string;
  /**
   * The ids of the tags that the condition names. The names alone are not enough, because a restore
   * can bring back a different tag with the same name.
   */
  readonly tagIds: readonly number[];
}

const tableGrant = structOf<TableGrant>({
  db: string,
  table: string,
  created: f64,
  condition: string,
  tagIds: list(f64),
  read: bool,
  write: bool,
  insert: optional(bool),
});

const user = struct({
  name: string,
  privilege,
  /** Salt and scrypt hash. If both are empty, the user cannot log in. */
  salt: copiedBytes,
  hash: copiedBytes,
  created: f64,
  /** The same password for SCRAM. Omitted if it was set below this level, or by a bare hash. */
  verifier: since(36, copiedBytes),
  /** Omitted for the default, a warning. */
  missingHistory: since(38, oneOf('error')),
  /** Set by `enable 0`: neither the password nor a token logs in. */
  isDisabled: since(38, bool),
  /** The user creates no table while this many of its own exist. Omitted for no limit. */
  maxTables: since(39, f64),
  /** Omitted if nothing was granted or revoked, in which case `privilege` applies. */
  grants: transient<readonly Grant[]>(),
  /** Omitted if there are none. A user who has some also has `grants`. */
  tableGrants: transient<readonly TableGrant[]>(),
  tokens: transient<readonly TokenState[]>(),
  /** The default dialect of the user's requests. If omitted, the server's. */
  dialect: transient<TdengineDialect>(),
});
export type UserState = TypeOf<typeof user>;

const dialectOrDefault: Shape<TdengineDialect | undefined> = {
  ...mapped(
    'dialect or 0',
    u8,
    (dialect: TdengineDialect | undefined) => dialect ?? 0,
    (value) => (isTdengineDialect(value) ? value : undefined),
  ),
  levels: [38],
  levelOf: (dialect) => sqlDialect.levelOf(dialect ?? 2),
};

/** The user variants of `sdbRecord`. */
export const userRecords = {
  putUser: variant(2, { user }),
  dropUser: variant(3, { name: string }),
  /** Replaces all grants of a user. If undefined, the privilege applies. */
  setGrants: variant(28, { user: string, grants: maybe(list(grant)) }),
  /** Removes `revoked` from the grants that dropped databases keep for `undrop`. Its `db` may be all. */
  revokeDropped: variant(57, { user: string, revoked: grant }, { since: 36 }),
  /** Replaces all grants of a user on tables. */
  setTableGrants: variant(132, { user: string, grants: list(tableGrant) }, { since: 38 }),
  /** Replaces all tokens of a user. */
  setTokens: variant(29, { user: string, tokens: list(token) }),
  /** Undefined resets it to the server's dialect. */
  setUserDialect: variant(32, { user: string, dialect: dialectOrDefault }),
};
