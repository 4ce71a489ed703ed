/** Reads a bounded run of final WAL records for the change feed. */
import { readMark, readSubmit, type SubmitGroup } from '@tdnode/common';
import { RecordType, decodeChanges } from '@tdnode/contracts';
import { verifiedRecordsIn, type CopiedRecord } from '@tdnode/wal';
import type { RecordProofs } from './record-proofs.ts';
import type { RetainedLog } from './retained-log.ts';

/** The bytes of WAL that are read at a time, unless one record is longer. */
export const CHUNK_BYTES = 1024 * 1024;

/** The contents of the records in `[from, next)`. */
export interface Chunk {
  readonly from: number;
  readonly next: number;
  readonly groups: readonly SubmitGroup[];
  /** The records with a change payload. */
  readonly changes: readonly Pick<CopiedRecord, 'version' | 'payload'>[];
}

/** Where a chunk ends early, and what it leaves out. */
export interface ChunkLimits {
  /** Before this offset. */
  readonly end?: number;
  /** Before a change that follows rows, so that all changes of the chunk precede its rows. */
  readonly hasChangesFirst?: boolean;
  /** Without the records that were copied from this database. */
  readonly exceptFrom?: number | undefined;
  /** Without the rows that a merge has copied into dropped tables, and may have taken back since. */
  readonly exceptCopies?: boolean;
}

/** Returns the chunk that begins at `from`. It is empty if that record is not final or not retained. */
export function readChunk(
  { log, proofs }: { readonly log: RetainedLog; readonly proofs: RecordProofs },
  from: number,
  { end = Infinity, hasChangesFirst = false, exceptFrom, exceptCopies = false }: ChunkLimits = {},
): Chunk {
  const groups: SubmitGroup[] = [];
  const changes: CopiedRecord[] = [];
  let last: CopiedRecord | undefined;
  for (const record of verifiedRecordsIn(log.copy(from, CHUNK_BYTES)?.bytes ?? new Uint8Array())) {
    const { version, type, payload } = record;
    const isChange = type === RecordType.change;
    if (version >= end || (isChange && hasChangesFirst && groups.length > 0)) break;
    last = record;
    if (exceptFrom !== undefined && originOf(record) === exceptFrom) continue;
    if (isChange) changes.push(record);
    if (type !== RecordType.submit) continue;
    if (exceptCopies && readMark(payload).mergeTarget === 'dropped') continue;
    for (const group of readSubmit(payload)) groups.push(group);
  }
  if (last !== undefined) proofs.remember(last);
  return { from, next: last === undefined ? from : last.version + 1, groups, changes };
}

/** The id of the database that a pipe has copied a record from, or 0. */
function originOf({ type, payload }: CopiedRecord): number {
  if (type === RecordType.submit) return readMark(payload).copiedFrom;
  const [first] = type === RecordType.change ? decodeChanges(payload) : [];
  return first?.kind === 'copy' ? first.copiedFrom : 0;
}
