/** The records of the mnode's WAL and checkpoint. See docs/internals/formats/mnode.md. */
import { decodeStored, union, withOwnLevel, type Member, type TypeOf } from '@tdnode/codec';
import { ByteWriter } from '@tdnode/common';
import { alertRecords } from './alerts.ts';
import { clusterRecords } from './cluster.ts';
import { rollupRecords } from './rollups.ts';
import { settingsRecords } from './settings.ts';
import { databaseRecords } from './databases.ts';
import { dropRecords } from './drops.ts';
import { jobRecords } from './jobs.ts';
import { feedRecords } from './feed.ts';
import { inflowRecords } from './inflows.ts';
import { copyRecords } from './copies.ts';
import { pipeRecords } from './pipes.ts';
import { streamSourceRecords } from './stream-sources.ts';
import { streamRecords } from './streams.ts';
import { transferRecords } from './transfers.ts';
import { undoRecords } from './undo.ts';
import { userRecords } from './users.ts';
import { vgroupRecords } from './vgroups.ts';
import { viewRecords } from './views.ts';

/** One change of the metadata. */
export const sdbRecord = withOwnLevel(
  union({
    ...clusterRecords,
    ...settingsRecords,
    ...userRecords,
    ...databaseRecords,
    ...vgroupRecords,
    ...dropRecords,
    ...jobRecords,
    ...streamRecords,
    ...streamSourceRecords,
    ...feedRecords,
    ...inflowRecords,
    ...pipeRecords,
    ...copyRecords,
    ...alertRecords,
    ...transferRecords,
    ...viewRecords,
    ...rollupRecords,
    ...undoRecords,
  }),
);
export type SdbRecord = TypeOf<typeof sdbRecord>;

/** The record type for the given kinds. */
export type RecordOf<Kind extends SdbRecord['kind']> = Member<SdbRecord, Kind>;

/** Appends one record. */
export function writeRecord(writer: ByteWriter, record: SdbRecord): void {
  sdbRecord.write(writer, record, 0);
}

/** Encodes one record into a new buffer. */
export function encodeRecord(record: SdbRecord): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter(128);
  writeRecord(writer, record);
  return writer.copy();
}

/**
 * Decodes one record; its payloads are views into `bytes`. Throws CorruptionError without a file
 * name.
 */
export function decodeRecord(bytes: Uint8Array): SdbRecord {
  return decodeStored(sdbRecord, bytes, 'metadata record');
}
