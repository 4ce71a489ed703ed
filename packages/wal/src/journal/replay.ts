/** Writes a journal's entries back into their WALs. See docs/internals/formats/journal.md. */
import { isMissingFile, type FileSystem } from '@tdnode/common';
import { segmentName } from '../format.ts';
import { blockSignature, entriesIn, journalFolder, type Entry } from './format.ts';
import { folderOfKey } from './keys.ts';

/**
 * The size at which a write ends. A copy-on-write file system needs space even to overwrite, and on
 * a full disk only small writes get it.
 */
const WRITE_BYTES = 256 * 1024;

/**
 * Completes the WALs of a data folder from its journal, if it has one, and removes that. No WAL of
 * the folder may be open. After an I/O error, which it throws, the journal is still there.
 */
export function recoverJournal(fs: FileSystem, dataDir: string): void {
  if (!fs.exists(journalFolder(dataDir))) return;
  for (const [key, entries] of readJournal(fs, dataDir)) replayEntries(fs, key, entries);
  removeJournal(fs, dataDir);
}

/** The WALs' own files must have all of its entries. */
export function removeJournal(fs: FileSystem, dataDir: string): void {
  if (!fs.exists(journalFolder(dataDir))) return;
  fs.removeFolder(journalFolder(dataDir));
  fs.syncFolder(dataDir);
}

/** Returns all entries, by the full path of their key. */
export function readJournal(fs: FileSystem, dataDir: string): Map<string, Entry[]> {
  const folder = journalFolder(dataDir);
  const names = fs.exists(folder) ? fs.list(folder) : [];
  const entries = names.flatMap((name) =>
    entriesIn(fs.readFile(`${folder}/${name}`), blockSignature(name)).toArray(),
  );
  return Map.groupBy(entries, ({ key }) => `${dataDir}/${key}`);
}

/** Writes and syncs the entries of one key, unless that has been removed. */
export function replayEntries(fs: FileSystem, key: string, entries: readonly Entry[]): void {
  const folder = folderOfKey(key);
  const paths = pathsIn(fs, folder);
  if (!paths.has(key)) return;
  for (const [segment, own] of Map.groupBy(entries, (entry) => entry.segment)) {
    const path = `${folder}/${segmentName(segment)}`;
    // A segment is dropped only after its records have been flushed.
    if (paths.has(path)) replaySegment(fs, path, own);
  }
}

/** Unlike `exists`, this does not take a folder that cannot be read for one that has gone. */
function pathsIn(fs: FileSystem, folder: string): Set<string> {
  try {
    return new Set(fs.list(folder).map((name) => `${folder}/${name}`));
  } catch (error) {
    if (isMissingFile(error)) return new Set();
    throw error;
  }
}

/** Bytes that the file shows already are written too: a failed sync leaves them readable. */
function replaySegment(fs: FileSystem, path: string, entries: readonly Entry[]): void {
  using handle = fs.open(path, 'write');
  for (const { position, parts } of runsOf(entries)) {
    // The bytes before this run were never synced, so it was not acknowledged.
    if (position > handle.size()) break;
    handle.writev(parts, position);
  }
  handle.sync();
}

/** Records without a gap, for one write. */
interface Run {
  readonly position: number;
  readonly parts: Uint8Array[];
  bytes: number;
}

function runsOf(entries: readonly Entry[]): Run[] {
  const runs: Run[] = [];
  for (const { position, records } of entries.toSorted((a, b) => a.position - b.position)) {
    const last = runs.at(-1);
    if (last !== undefined && last.position + last.bytes === position && last.bytes < WRITE_BYTES) {
      last.parts.push(records);
      last.bytes += records.length;
    } else {
      runs.push({ position, parts: [records], bytes: records.length });
    }
  }
  return runs;
}
