/**
 * Prepares a takeover on the files of a stopped dnode: finds the vgroups that are blocked by
 * permanently lost dnodes, and schedules their takeover for the next start.
 */
import { CorruptionError, ErrorCode, TaosError, type FileSystem } from '@tdnode/common';
import { MNODE_VGID } from '@tdnode/mnode';
import { inspectReplica, orderTakeOver, forgetCutTail } from '@tdnode/sync';
import { ambiguousCopies, findVnodes, readConfig } from '@tdnode/vnode';
import { IdentityFiles, type DnodeEndPoint } from '../state/identity.ts';
import { planTakeOver, type LocalCopy, type TakeOverPlan } from './plan.ts';

/** A dnode that the operator has declared permanently lost. */
export interface GoneDnode extends DnodeEndPoint {
  /** When the connection to it last broke, in epoch ms; undefined if unknown. */
  readonly lostAt: number | undefined;
}

/** A takeover plan, with the lost dnodes and the directories that it applies to. */
export interface TakeOver extends TakeOverPlan {
  readonly gone: readonly GoneDnode[];
  /** The directories of the local replicas, by vgId. */
  readonly folders: ReadonlyMap<number, string>;
}

/**
 * Plans a takeover without changing any replica. `names` lists the lost dnodes, as comma-separated
 * endpoints or host names. If a name does not identify exactly one other dnode, throws a TaosError
 * that lists the valid names.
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

/**
 * Writes a marker file into each replica of `taken`, so that it takes over its vgroup at the next
 * start, and lets those of `released` vote at once.
 */
export function scheduleTakeOver(fs: FileSystem, { taken, released, folders }: TakeOver): void {
  for (const { vgId } of taken) orderTakeOver(fs, folders.get(vgId)!);
  for (const { vgId } of released) forgetCutTail(fs, folders.get(vgId)!);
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
