/**
 * A snapshot sends each segment file once. For every further link to it, it sends an empty file, an
 * alias, which the receiver turns into a link again.
 */
import { diskAccountOf, isSystemError, tryLink, type FileSystem } from '@tdnode/common';
import { segmentName, type SegmentEntry } from '@tdnode/tsdb';
import { contentKey, parseName, segmentKey } from './undo-names.ts';

const COPY_BYTES = 1024 * 1024;

/** Makes the link of each alias in `dir`. Returns, by statement, why one could not be made. */
export function resolveAliases(
  { fs, dir }: { readonly fs: FileSystem; readonly dir: string },
  store: { readonly dir: string; readonly segments: readonly SegmentEntry[] },
): Map<number, string> {
  const failures = new Map<number, string>();
  const names = fs.exists(dir) ? fs.list(dir) : [];
  const paths = new Map(names.map((name) => [contentKey(name), `${dir}/${name}`]));
  for (const entry of store.segments)
    paths.set(segmentKey(entry), `${store.dir}/${segmentName(entry.partition, entry.seq)}`);
  for (const file of names.map(parseName)) {
    if (file?.kind !== 'alias') continue;
    const from = paths.get(contentKey(file.link));
    const to = `${dir}/${file.link}`;
    // A crash may have come between making the link and removing its alias.
    if (fs.exists(to)) continue;
    try {
      if (from === undefined) failures.set(file.undoId, `the file of ${file.name} is missing`);
      else if (!tryLink(fs, from, to)) copyFile(fs, dir, from, to);
    } catch (error) {
      if (!isSystemError(error)) throw error;
      failures.set(file.undoId, error.message);
    }
  }
  return failures;
}

function copyFile(fs: FileSystem, dir: string, from: string, to: string): void {
  const unfinished = `${to}.open`;
  const buffer = new Uint8Array(COPY_BYTES);
  const source = fs.open(from, 'read');
  const cleanups = [() => source.close()];
  try {
    const reservation = diskAccountOf(fs, dir).reserve('copy', source.size());
    cleanups.push(() => reservation.release());
    const target = fs.open(unfinished, 'create');
    cleanups.push(() => target.close());
    for (let at = 0; at < source.size(); at += COPY_BYTES) {
      const bytes = buffer.subarray(0, source.read(buffer, at));
      reservation.spend(bytes.length);
      target.write(bytes, at);
    }
    target.sync();
  } finally {
    for (const cleanup of cleanups) cleanup();
  }
  fs.rename(unfinished, to);
}
