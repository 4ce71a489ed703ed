/**
 * SQL for the shell, the tools and `connect()`. Requests are authorized by name and password, and have no feature level. Each carries
 * its database and time zone, so that any dnode can serve the next one.
 */
import {
  blob,
  bool,
  count,
  list,
  mapped,
  maybe,
  oneOf,
  optional,
  string,
  struct,
  text,
  trailing,
  union,
  variant,
  type Member,
  type TypeOf,
} from '@tdnode/codec';
import type { Batch } from '@tdnode/common';
import { DNODES_MAX, MAX_SQL_BYTES } from '../limits.ts';
import { endPoint, name, precision, resultColumns, dialectByte } from '../values.ts';

/** HTTP path that takes `sqlRequest`, and streams `sqlHead` and batches. */
export const SQL_PATH = '/rpc/sql';
/** The same for `boundSqlRequest`. */
export const SQL_BOUND_PATH = '/rpc/sql/bound';
/** HTTP path that takes `sqlHello`, and returns `sqlWelcome`. */
export const SQL_HELLO_PATH = '/rpc/sql/hello';
/** Maximum size of a `sqlRequest`: the statement plus the other fields. */
export const MAX_SQL_REQUEST_BYTES = MAX_SQL_BYTES + 1024;

const zone = text(256);

/** A program's connection, as `show connections` lists it. */
const connection = struct({
  /** Random, and the same in all its requests. */
  token: text(64),
  program: text(64),
  pid: count,
});
export type SqlConnection = TypeOf<typeof connection>;

/** A request to execute one statement. */
export const sqlRequest = struct({
  sql: blob(MAX_SQL_BYTES),
  /** The database of unqualified names, for this request only. */
  db: maybe(name),
  /** If undefined, the server's. */
  timezone: maybe(zone),
  /** Undefined for a standalone request, which follows an earlier `use` on the same socket. */
  connection: maybe(connection),
  /** If omitted, the user's dialect, or else the server's. */
  dialect: trailing(dialectByte),
});

/** No more fit into a statement. */
const MAX_BOUND_LITERALS = 2 ** 19;

const boundForm = oneOf('null', 'bool', 'integer', 'number', 'float', 'string', 'bytes');
const boundItem = struct({ place: oneOf('alone', 'first', 'next'), form: boundForm, text: string });
type BoundItem = TypeOf<typeof boundItem>;
type BoundLiteral = Omit<BoundItem, 'place'>;

/** The value of each `?`: a literal, or a list that is not empty. */
export type BoundValues = readonly (BoundLiteral | readonly BoundLiteral[])[];

/** The lists are sent flat, so that one limit covers all their items. */
const boundValues = mapped<BoundValues, readonly BoundItem[]>(
  'values',
  list(boundItem, MAX_BOUND_LITERALS),
  (values) =>
    values.flatMap((value): BoundItem | BoundItem[] =>
      'form' in value
        ? { place: 'alone', ...value }
        : value.map((item, i) => ({ place: i === 0 ? 'first' : 'next', ...item })),
    ),
  (items, reader) => {
    const values: (BoundLiteral | BoundLiteral[])[] = [];
    for (const item of items) {
      const last = values.at(-1);
      if (item.place !== 'next') values.push(item.place === 'alone' ? item : [item]);
      else if (Array.isArray(last)) last.push(item);
      else reader.fail('an item without a list');
    }
    return values;
  },
);

/** A request to execute a statement that has placeholders. */
export const boundSqlRequest = struct({ values: boundValues, request: sqlRequest });

/** Opens a connection, keeps it listed, or ends it. */
export const sqlHello = struct({ connection, isLeaving: bool });

/** The server's response to `sqlHello`. */
export const sqlWelcome = struct({
  /** The result of `server_version()`. */
  version: text(64),
  /** The time zone in the server's taos.cfg. */
  timezone: zone,
  /** The endpoints of all dnodes. */
  endPoints: list(endPoint, DNODES_MAX),
});
export type SqlWelcome = TypeOf<typeof sqlWelcome>;

/** The header frame of a result, which precedes the batches. */
export const sqlHead = union({
  /** `db`: the database that `use` chose. */
  affected: variant(0, { rows: count, columns: optional(resultColumns), db: optional(name) }),
  /** `precision` applies to the TIMESTAMP columns that do not have their own. */
  rows: variant(1, { columns: resultColumns, precision }),
});
export type SqlHead = TypeOf<typeof sqlHead>;

/** A statement's result. */
export type SqlCallResult =
  | (Member<SqlHead, 'affected'> & {
      readonly discarded?: number;
      readonly changeId?: number;
      readonly warning?: string;
    })
  | (Member<SqlHead, 'rows'> & {
      readonly batches: AsyncIterable<Batch> | Iterable<Batch>;
      readonly warning?: string;
    });

/** The client of a statement. */
export interface SqlCaller {
  readonly user: string;
  /** `ip:port`. */
  readonly clientAddress: string;
  readonly connection?: SqlConnection;
}
