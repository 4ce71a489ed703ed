/**
 * A take-over, prepared on the files of a dnode that does not run: what would be taken over when some dnodes are gone for
 * good, and the order to do so at the next start.
 */
import { CorruptionError, ErrorCode, TaosError, type FileSystem } from '@tdnode/common';
import { MNODE_VGID } from '@tdnode/mnode';
import { inspectReplica, orderTakeOver } from '@tdnode/sync';
import { readConfig, vnodeFolder, vnodeIds } from '@tdnode/vnode';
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
}

/**
 * Looks what waits here for the dnodes in `names` (end points or host names, with commas between them); changes nothing.
 * Throws a TaosError that says which names there are.
 */
export function prepareTakeOver(fs: FileSystem, dataDir: string, names: string): TakeOver {
  const files = new IdentityFiles(fs, dataDir);
  const self = files.readIdentity()?.dnodeId;
  if (self === undefined) throw refused(`${dataDir} belongs to no cluster yet`);
  const dnodes = files.readDnodes();
  const gone = names.split(',').map((name) => {
    const dnode = findGone(name.trim(), dnodes, self);
    return { ...dnode, lostAt: files.readLostAt(dnode.dnodeId) };
  });
  const ids = new Set(gone.map(({ dnodeId }) => dnodeId));
  return { gone, ...planTakeOver(localCopies(fs, dataDir), self, ids) };
}

/** Has the next start take them over. */
export function orderAll(fs: FileSystem, dataDir: string, { taken }: TakeOver): void {
  for (const { vgId } of taken) orderTakeOver(fs, folderOf(dataDir, vgId));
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

function localCopies(fs: FileSystem, dataDir: string): LocalCopy[] {
  const mnode = fs.exists(`${dataDir}/mnode`) ? [MNODE_VGID] : [];
  return [...mnode, ...vnodeIds({ fs, dataDir })].flatMap((vgId) => {
    const summary = inspectReplica(fs, folderOf(dataDir, vgId));
    return summary === undefined ? [] : [{ vgId, name: nameOf(fs, dataDir, vgId), ...summary }];
  });
}

function nameOf(fs: FileSystem, dataDir: string, vgId: number): string {
  if (vgId === MNODE_VGID) return '(metadata)';
  const config = readConfig(fs, folderOf(dataDir, vgId), vgId);
  return config instanceof CorruptionError ? '?' : config.db;
}

function folderOf(dataDir: string, vgId: number): string {
  return vgId === MNODE_VGID ? `${dataDir}/mnode` : vnodeFolder({ dataDir }, vgId);
}

function refused(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_DNODE_NOT_EXIST, undefined, { detail });
}
