/** What both formats of the checkpoint file share: the header, the next ids and the records. */
import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, CorruptionError, type Steps } from '@tdnode/common';
import { decodeRecord, type SdbRecord } from '@tdnode/contracts';
import { alertStateRecords } from './apply-alerts.ts';
import { applyRecord } from './apply.ts';
import { databaseDefinitions, userRecords } from './definitions.ts';
import type { RecordSource } from './frozen-records.ts';
import { MNODE_VGID } from './replication.ts';
import { emptyState, type SdbState } from './state.ts';
import { detailRecords } from './table-details.ts';
import { tagValueRecords } from './tag-values.ts';

/** The checkpoint's file name in the mnode's folder. */
export const CHECKPOINT_FILE = 'checkpoint';
export const HEADER_BYTES = 32;
const MAGIC = 0x4e4d4454; // "TDMN"
/** The checksum covers the file from here on. */
const CHECKED_FROM = 16;
/** Reading this many records takes about a millisecond. */
const RECORDS_PER_STEP = 256;

/** The versions of the file format. */
export const Format = { flat: 1, paged: 2 } as const;

export interface CheckpointHeader {
  readonly format: number;
  /** Version of the last WAL record that it includes. */
  readonly version: number;
  /** The length of the file after its header. */
  readonly bodyBytes: number;
}

/** `crc` is the checksum of the body, computed with `crcOfHeader` as its initial value. */
export function encodeHeader(header: CheckpointHeader, crc: number): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES);
  writer.u32(MAGIC);
  writer.u32(header.format);
  writer.u32(crc);
  writer.u32(0);
  writer.f64(header.version);
  writer.f64(header.bodyBytes);
  return writer.view();
}

/** Returns the checksum of the header's version and length. */
export function crcOfHeader(header: CheckpointHeader): number {
  return crc32(encodeHeader(header, 0).subarray(CHECKED_FROM));
}

/** Checks the header and checksum of a checkpoint file; throws CorruptionError. */
export function verifiedBody(
  bytes: Uint8Array,
  path: string,
): CheckpointHeader & { readonly body: Uint8Array } {
  const header = new ByteReader(bytes);
  const magic = header.u32();
  const format = header.u32();
  const crc = header.u32();
  const reserved = header.u32();
  const version = header.f64();
  const bodyBytes = header.f64();
  if (header.error !== undefined || magic !== MAGIC)
    throw new CorruptionError(path, 0, 'not a checkpoint of the metadata');
  if (format !== Format.flat && format !== Format.paged)
    throw new CorruptionError(
      path,
      4,
      `checkpoint format ${format}, this build supports ${Format.flat} and ${Format.paged}`,
    );
  if (reserved !== 0) throw new CorruptionError(path, 12, 'header is corrupt');
  // The file system may return a Buffer, whose subarrays (one per table name) cost three times as
  // much as a plain Uint8Array's.
  const body = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length).subarray(HEADER_BYTES);
  if (body.length !== bodyBytes)
    throw new CorruptionError(path, 24, `body has ${body.length} bytes, expected ${bodyBytes}`);
  if (crc32(bytes.subarray(CHECKED_FROM)) !== crc)
    throw new CorruptionError(path, 8, 'checksum does not match');
  return { format, version, bodyBytes, body };
}

/** The start of the body. */
export function encodeNextIds({ nextUid, nextVgId, nextDnodeId }: SdbState): Uint8Array {
  const writer = new ByteWriter(16);
  writer.f64(nextUid);
  writer.u32(nextVgId);
  writer.u32(nextDnodeId);
  return writer.view();
}

/** Returns the records that recreate everything but the directories. */
export function definitionsOf(
  state: SdbState,
  droppedDatabases: readonly RecordSource[],
): RecordSource[] {
  const records: SdbRecord[] = [];
  if (state.clusterId !== '')
    records.push({ kind: 'cluster', id: state.clusterId, created: state.clusterCreated });
  if (state.featureLevel > 0) records.push({ kind: 'setFeatureLevel', level: state.featureLevel });
  if (state.settings !== undefined) records.push({ kind: 'putSettings', settings: state.settings });
  for (const user of state.users.values()) records.push(...userRecords(user));
  for (const [user, unlisted] of state.unlisted)
    records.push({ kind: 'putUnlisted', user, unlisted });
  for (const dnode of state.dnodes.values()) records.push({ kind: 'putDnode', dnode });
  for (const [id, marks] of state.dnodeMarks) records.push({ kind: 'markDnode', id, marks });
  for (const mnode of state.mnodes.values()) records.push({ kind: 'putMnode', mnode });
  if (state.lastMnodeIncarnation > 0)
    records.push({ kind: 'setLife', vgId: MNODE_VGID, life: state.lastMnodeIncarnation });
  for (const job of state.jobs.values()) records.push({ kind: 'putJob', job });
  for (const transfer of state.droppedSources.values())
    records.push({ kind: 'putDroppedSource', transfer });
  for (const ids of state.skipped) records.push({ kind: 'skipIds', ids });
  const dbs = [...state.dbs.values()];
  const vgroups = dbs.flatMap((db) => db.vgroups);
  return [
    ...records,
    ...droppedDatabases,
    ...dbs.flatMap((db) => [...databaseDefinitions(db), detailRecords(db.name, db)]),
    ...vgroups.flatMap(({ vgId, tagValues }) => tagValueRecords(vgId, tagValues)),
    ...alertStateRecords(state.alerts),
  ];
}

/** Reads the next ids and the records. The caller checks the reader for an error. */
export function* readDefinitions(reader: ByteReader): Steps<SdbState> {
  const state = emptyState();
  const nextUid = reader.f64();
  const nextVgId = reader.u32();
  const nextDnodeId = reader.u32();
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--) {
    const bytes = reader.bytes(reader.varint());
    if (reader.error === undefined) applyRecord(state, decodeRecord(bytes));
    if (left % RECORDS_PER_STEP === 0) yield;
  }
  state.nextUid = nextUid;
  state.nextVgId = nextVgId;
  state.nextDnodeId = nextDnodeId;
  return state;
}
