/** Sources and pipes as the mnode assigns them to dnodes, and the progress that these report. */
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import {
  advisory,
  f64,
  list,
  oneOf,
  struct,
  text,
  type ObjectOf,
  type TypeOf,
} from '@tdnode/codec';
import { SqlType } from '@tdnode/common';
import { transferFields, type SourceState, type TransferState } from '../records/transfers.ts';
import { STORED_SQL_BYTES } from '../stored-statement.ts';
import { name, type ResultColumn } from '../values.ts';

/** Above the limit of `create`, which undrops and restores may exceed. */
const LISTED_MAX = 65_536;

/** Maximum length of a reported error or detail. Longer ones are truncated. */
export const TRANSFER_TEXT_CHARACTERS = 1024;
const TEXT_BYTES = TRANSFER_TEXT_CHARACTERS * 3;

/** All that a dnode needs to run a transfer. */
export const transferDefinition = struct({
  ...transferFields,
  /** The database that a source writes or a pipe reads. */
  db: name,
  /** The id of the cluster that runs it. */
  clusterId: text(64),
});
export type TransferDefinition = TypeOf<typeof transferDefinition>;

/**
 * The state of a source. Release 0.3.0 stored none, and a backup or a leader of 0.7.0 may still give
 * such a source unmigrated. `clusterId` is the cluster that has stored it.
 */
export function sourceStateOf(
  { source, uid, created }: TransferState,
  clusterId: string,
): SourceState {
  if (source !== undefined) return source;
  // 23 letters and digits, which every broker must accept (MQTT-3.1.3-5).
  const clientId = `tdnode${hash('sha256', `${clusterId} ${uid} ${created}`)}`.slice(0, 23);
  return { clientId, session: 'own', revision: 0, formerFilters: [], hasOldMapping: true };
}

/** The transfers of one dnode, including the paused ones. */
export const assignedTransfers = list(transferDefinition, LISTED_MAX);

const progress = {
  status: oneOf('waiting', 'connecting', 'copying', 'running', 'degraded', 'failing', 'paused'),
  /** What it is doing, or why it is degraded. */
  detail: text(TEXT_BYTES),
  /** How long its oldest known work has been waiting. */
  lagMs: f64,
  rowsPerSecond: f64,
  bytesPerSecond: f64,
  /** This and the next three count from its assignment to the dnode. */
  messages: f64,
  rows: f64,
  bytes: f64,
  rejected: f64,
  /** Its last error on this dnode; empty if there was none. */
  error: text(TEXT_BYTES),
  /** When that error last occurred, ms since 1970. */
  errorAt: f64,
  /** Of a source: the revision that is in force, with its order carried out. */
  revision: advisory(37, f64),
  /** Its rejected messages that can be replayed, and those that cannot. Absent until it has read them. */
  kept: advisory(37, f64),
  lost: advisory(37, f64),
};
export type TransferProgress = ObjectOf<typeof progress>;

/** The progress of a transfer that has not started. */
export const NO_TRANSFER_PROGRESS: TransferProgress = {
  status: 'waiting',
  detail: '',
  lagMs: 0,
  rowsPerSecond: 0,
  bytesPerSecond: 0,
  messages: 0,
  rows: 0,
  bytes: 0,
  rejected: 0,
  error: '',
  errorAt: 0,
};

/** What a dnode reports of its transfers. */
export const transfersReport = struct({
  /** `transfersHash` of those assigned to it. */
  hash: f64,
  runs: list(struct({ uid: f64, ...progress }), LISTED_MAX),
});

/** A checksum of a dnode's transfers, so that the mnode sends them only when they have changed. */
export function transfersHash(transfers: readonly TransferDefinition[]): number {
  const keys = transfers.map(({ uid, isPaused, source }) =>
    source === undefined ? `${uid}:${isPaused}` : `${uid}:${isPaused}:${source.revision}`,
  );
  return crc32(keys.join(';'));
}

/** The columns of `show sources` or `show pipes`, and of their system tables. */
export function transferColumns(kind: TransferDefinition['kind']): ResultColumn[] {
  const binary = (name: string, bytes: number): ResultColumn => ({
    name,
    type: SqlType.BINARY,
    bytes,
  });
  const number = (name: string, type: SqlType = SqlType.BIGINT): ResultColumn => ({
    name,
    type,
    bytes: 8,
  });
  return [
    binary('name', 193),
    binary('db_name', 65),
    binary('status', 10),
    binary('end_point', 134),
    number('lag_ms'),
    number('rows_per_second', SqlType.DOUBLE),
    number('bytes_per_second', SqlType.DOUBLE),
    ...(kind === 'source' ? [number('messages')] : []),
    number('rows'),
    number('bytes'),
    number('rejected'),
    binary('detail', TEXT_BYTES),
    { ...number('last_error_time', SqlType.TIMESTAMP), precision: 'ms' },
    binary('last_error', TEXT_BYTES),
    binary('sql', STORED_SQL_BYTES),
    ...(kind === 'source' ? [number('kept'), number('lost'), binary('client_id', 128)] : []),
  ];
}
