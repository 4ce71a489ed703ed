/**
 * Replays a vnode's WAL without modifying any file, to find a record that has a valid checksum but
 * cannot be applied.
 */
import { readSubmit, type FileFinding, type FileSystem } from '@tdnode/common';
import { RecordType, decodeChanges, unknownRecord } from '@tdnode/contracts';
import { FIRST_INTERNAL_TYPE, visitIntactRecords, type LogRecord } from '@tdnode/wal';
import type { MetaLoader } from '../meta/meta-loader.ts';
import { decodeRetention } from '../retention/retention-record.ts';
import { tidsOfGroup } from '../submit-check.ts';

/**
 * Applies the records above `flushedVersion` to the loader's tables, modifying them. Rows are
 * decoded and matched with their tables, but not kept. Returns the first failure.
 */
export function replayLog(
  fs: FileSystem,
  wal: string,
  loader: MetaLoader,
  flushedVersion: number,
): FileFinding | undefined {
  let finding: FileFinding | undefined;
  visitIntactRecords(fs, wal, (record) => {
    if (finding !== undefined || record.version <= flushedVersion) return;
    try {
      replay(loader, record);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      const what = `version ${record.version} cannot be applied: ${why}`;
      const affected = 'the whole vnode';
      finding = { part: 'log', file: wal, bytes: 0, state: 'damaged', offset: 0, what, affected };
    }
  });
  return finding;
}

function replay(loader: MetaLoader, { version, type, payload }: LogRecord): void {
  if (type >= FIRST_INTERNAL_TYPE || type === RecordType.digest) return;
  if (type === RecordType.retention) {
    const { changes } = decodeRetention(payload);
    if (changes !== undefined) decodeChanges(changes);
  } else if (type === RecordType.change) {
    const changes = decodeChanges(payload);
    if (version > loader.version) loader.meta.applyAll(changes);
  } else if (type === RecordType.submit) {
    for (const group of readSubmit(payload)) tidsOfGroup(loader.meta, group);
  } else {
    throw unknownRecord(version, type);
  }
}
