/** Measures the files of a data folder that no open vnode reports. */
import { isMissingFile, type FileFacts, type FileLister } from '@tdnode/common';
import type { DiskUse } from '@tdnode/contracts';

type Purpose = keyof DiskUse;

/** The first match gives a file's purpose. Paths are relative to the data folder. */
const PURPOSE_BY_PATH: readonly (readonly [RegExp, Purpose])[] = [
  [/^vnode_bak\/vnode\d+\//, 'dropped'],
  [/\.damaged-|\.superseded-|\/replaced[-.]/, 'setAside'],
  [/^vnode\/vnode\d+(?:\.seed\/|\/(?:restore|refill))/, 'inProgress'],
  [/^vnode\/vnode\d+\/tsdb\/removed\//, 'expired'],
  [/^vnode\/vnode\d+\/tsdb\/.*\.seg$/, 'live'],
  [/^vnode\/vnode\d+\/wal/, 'wal'],
  [/^vnode\/vnode\d+\/undo\//, 'undo'],
];

/** Anything else in a data folder, such as the log or another data folder, is not this disk's data. */
const OWN_FOLDERS = ['dnode', 'mnode', 'vnode', 'vnode_bak'];
/** What an open vnode, or the reservation of its compaction, accounts for. */
const REPORTED = /^vnode\/vnode(\d+)\/(?:wal\/.*\.log|wal_earlier|undo|tsdb\/[^/]*\.seg)$/;
const CLOSED = /^vnode_bak\/vnode(\d+)\//;

/** The outcome of `surveyFolders`. */
export interface Survey {
  readonly use: Partial<Record<Purpose, number>>;
  /** The bytes of each vnode in vnode_bak/, by vgId. */
  readonly closed: Map<number, number>;
  /** The number of names that were looked up. */
  names: number;
}

/** Surveys data folders that share a disk. `open` has the vgIds that report their own files. */
export async function surveyFolders(
  lister: FileLister,
  folders: readonly string[],
  open: ReadonlySet<number>,
): Promise<Survey> {
  const survey: Survey = { use: {}, closed: new Map(), names: 0 };
  const namesByInode = new Map<unknown, number>();

  function count(path: string, { bytes, inode, links }: FileFacts): void {
    const names = (namesByInode.get(inode) ?? 0) + 1;
    if (links > 1) namesByInode.set(inode, names);
    // A file with hard links is counted once, when its last link is found. If the survey does not
    // find all links, one belongs to an open vnode, which reports the file itself.
    if (names < links) return;
    const purpose = PURPOSE_BY_PATH.find(([pattern]) => pattern.test(path))?.[1] ?? 'metadata';
    survey.use[purpose] = (survey.use[purpose] ?? 0) + bytes;
    const vgId = Number(CLOSED.exec(path)?.[1] ?? 0);
    if (vgId > 0) survey.closed.set(vgId, (survey.closed.get(vgId) ?? 0) + bytes);
  }

  async function visit(root: string, path: string): Promise<void> {
    if (open.has(Number(REPORTED.exec(path)?.[1]))) return;
    survey.names++;
    const facts = await unlessGone(lister.stat(`${root}/${path}`));
    if (facts === undefined) return;
    if (!facts.isFolder) return count(path, facts);
    for (const name of (await unlessGone(lister.list(`${root}/${path}`))) ?? [])
      await visit(root, `${path}/${name}`);
  }

  for (const root of folders) for (const name of OWN_FOLDERS) await visit(root, name);
  return survey;
}

/**
 * Resolves to undefined if the file is missing, since other threads remove files during a survey.
 */
async function unlessGone<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (isMissingFile(error)) return undefined;
    throw error;
  }
}
