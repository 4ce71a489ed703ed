/**
 * A take-over, prepared on the files of a dnode that does not run: what would be taken over when some dnodes are gone for
 * good, and the order to do so at the next start.
 */
import { CorruptionError, ErrorCode, TaosError, type FileSystem } from '@tdnode/common';
import { MNODE_VGID } from '@tdnode/mnode';
import { inspectReplica, orderTakeOver } from '@tdnode/sync';
import { ambiguousCopies, findVnodes, readConfig } from '@tdnode/vnode';
import { IdentityFiles, type DnodeEndPoint } from '../identity.ts';
import { planTakeOver, type LocalCopy, type TakeOverPlan } from './plan.ts';

/** A dnode that is gone. */
export interface GoneDnode extends DnodeEndPoint {
  /** When the connection to it broke last, ms since 1970; undefined: not known. */
  readonly lostAt: number | undefined;
}

/** See the head of this file. */
export interface TakeOver extends TakeOverPlan {
  readonly gone: readonly GoneDnode[];
  /** Of the replicas here, by vgId. */
  readonly folders: ReadonlyMap<number, string>;
}

/**
 * Looks what waits here for the dnodes in `names` (end points or host names, with commas between them); changes nothing.
 * Throws a TaosError that says which names there are.
 */
export function prepareTakeOver(
  fs: FileSystem,
  dataDir: string,
  secondaryDirs: readonly string[],
  names: string,
): TakeOver {
  const files = new IdentityFiles(fs, dataDir);
  const self = files.readIdentity()?.dnodeId;
  if (self === undefined) throw refused(`${dataDir} belongs to no cluster yet`);
  const dnodes = files.readDnodes();
  const gone = names.split(',').map((name) => {
    const dnode = findGone(name.trim(), dnodes, self);
    return { ...dnode, lostAt: files.readLostAt(dnode.dnodeId) };
  });
  const ids = new Set(gone.map(({ dnodeId }) => dnodeId));
  const folders = replicaFolders(fs, dataDir, secondaryDirs);
  return { gone, folders, ...planTakeOver(localCopies(fs, folders), self, ids) };
}

/** Has the next start take them over. */
export function orderAll(fs: FileSystem, { taken, folders }: TakeOver): void {
  for (const { vgId } of taken) orderTakeOver(fs, folders.get(vgId)!);
}

function findGone(name: string, dnodes: readonly DnodeEndPoint[], self: number): DnodeEndPoint {
  const wanted = name.toLowerCase();
  const [found, ...more] = dnodes.filter(({ endPoint }) => {
    const known = endPoint.toLowerCase();
    return known === wanted || known.slice(0, known.lastIndexOf(':')) === wanted;
  });
  const others = dnodes.filter(({ dnodeId }) => dnodeId !== self);
  const list = others.map(({ endPoint }) => endPoint).join(', ');
  if (found === undefined || more.length > 0)
    throw refused(`'${name}' does not identify exactly one dnode; the others are: ${list}`);
  if (found.dnodeId === self)
    throw refused(`${found.endPoint} is this dnode; name the lost one: ${list}`);
  return found;
}

function replicaFolders(
  fs: FileSystem,
  dataDir: string,
  secondaryDirs: readonly string[],
): Map<number, string> {
  const found = new Map<number, string>();
  if (fs.exists(`${dataDir}/mnode`)) found.set(MNODE_VGID, `${dataDir}/mnode`);
  for (const { vgId, folders, current } of findVnodes(fs, [dataDir, ...secondaryDirs])) {
    if (current === undefined) throw ambiguousCopies(folders);
    found.set(vgId, current);
  }
  return found;
}

function localCopies(fs: FileSystem, folders: ReadonlyMap<number, string>): LocalCopy[] {
  return [...folders].flatMap(([vgId, folder]) => {
    const summary = inspectReplica(fs, folder);
    return summary === undefined ? [] : [{ vgId, name: nameOf(fs, folder, vgId), ...summary }];
  });
}

function nameOf(fs: FileSystem, folder: string, vgId: number): string {
  if (vgId === MNODE_VGID) return '(metadata)';
  const config = readConfig(fs, folder, vgId);
  return config instanceof CorruptionError ? '?' : config.db;
}

function refused(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_DNODE_NOT_EXIST, undefined, { detail });
}
