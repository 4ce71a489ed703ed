/** Which of the mnode's records belong to one database. */
import type { SdbRecord } from '@tdnode/contracts';

/** Whether a record changes this database. */
export function isAbout(record: SdbRecord, db: string): boolean {
  return record.kind === 'putDb' ? record.name === db : 'db' in record && record.db === db;
}

/** Whether a record drops or renames this database. */
export function endsDatabase(record: SdbRecord, db: string): boolean {
  if (record.kind === 'dropDb' || record.kind === 'renameDb') return record.name === db;
  return record.kind === 'softDrop' && record.db === db && record.name === '';
}

/** Whether a record is the last part of a batch. It names no database, but the earlier parts apply only with it. */
export function endsBatch(record: SdbRecord): boolean {
  return record.kind === 'batchPart' && record.isLast;
}
