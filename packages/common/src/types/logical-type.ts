/**
 * A type of PostgreSQL that expressions can have, but tables cannot store. Its values are held in
 * a storage type:
 *
 *   date, timestamp   TIMESTAMP: the local clock, as if it were UTC
 *   time              BIGINT: microseconds since midnight
 *   interval          VARBINARY: months, days and microseconds, packed so that they sort by length
 *   numeric           DOUBLE or an integer type
 *   oid               BIGINT
 *   unknown           BINARY: a string literal, until its place gives it a type
 */
export type LogicalType =
  | 'date'
  | 'timestamp'
  | 'time'
  | 'interval'
  | 'numeric'
  | 'oid'
  | 'unknown';
