/**
 * The folder of a vnode: `vnode/vnode<vgId>/` with config.json, wal/, meta/ and tsdb/.
 *
 * Creation ends by renaming config.json into place, so a folder with neither that file nor a WAL is
 * incomplete and is removed at the next start. A drop begins by renaming the folder to
 * `vnode<vgId>.dropped`, so a vnode that has lost its configuration is never mistaken for a dropped
 * one.
 */
import { crc32 } from 'node:zlib';
import {
  CorruptionError,
  Trash,
  copyAside,
  diskAccountOf,
  type Clock,
  type FileSystem,
  type Logger,
  type VgId,
} from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { bootstrapReplica, hasReplica, type InitialState } from '@tdnode/sync';
import { VNODE_FOLDERS } from '../vnode.ts';

/** File name of a vnode's configuration. */
export const CONFIG = 'config.json';
/** Suffix of a dropped vnode's folder while it is being removed. */
const DROPPED = '.dropped';
/** Part of the name of a superseded copy in vnode_bak/, which is never removed automatically. */
const SUPERSEDED = '.superseded-';
/**
 * Minimum time for which a dropped vnode stays in vnode_bak/, unless it is purged or the disk is
 * short of space. It is counted in uptime, summed over restarts.
 */
const KEEP_DROPPED_MS = 7 * 86_400_000;

/** One disk with vnodes; `vnode-disks.ts` chooses among several. */
export interface VnodePlace {
  readonly fs: FileSystem;
  readonly dataDir: string;
  /** Whether a dropped vnode is moved to vnode_bak/ instead of being removed. */
  readonly keepDropped: boolean;
}

/** Returns the path of a vnode's folder on a disk. */
export function vnodeFolder(place: Pick<VnodePlace, 'dataDir'>, vgId: number): string {
  return `${place.dataDir}/vnode/vnode${vgId}`;
}

/**
 * Creates the folder of a new vnode with its initial replica state. Existing replica state is kept.
 */
export function createVnodeFolder(
  place: VnodePlace,
  config: VnodeConfig,
  first: InitialState,
): void {
  const { fs, dataDir } = place;
  const folder = vnodeFolder(place, config.vgId);
  for (const name of VNODE_FOLDERS) fs.makeFolder(`${folder}/${name}`);
  if (!hasReplica(fs, folder)) bootstrapReplica(fs, folder, first);
  writeConfigFile(fs, folder, config);
  fs.syncFolder(`${dataDir}/vnode`);
  fs.syncFolder(dataDir);
}

/** Replaces config.json atomically and durably. */
export function writeConfig(place: VnodePlace, config: VnodeConfig): void {
  writeConfigFile(place.fs, vnodeFolder(place, config.vgId), config);
}

/** Like `writeConfig`, for a given folder. */
export function writeConfigFile(fs: FileSystem, folder: string, config: VnodeConfig): void {
  const handle = fs.open(`${folder}/${CONFIG}.new`, 'create');
  try {
    const file = { ...config, crc32: configCrc(config) };
    handle.write(new TextEncoder().encode(`${JSON.stringify(file, null, 2)}\n`), 0);
    handle.sync();
  } finally {
    handle.close();
  }
  fs.rename(`${folder}/${CONFIG}.new`, `${folder}/${CONFIG}`);
  fs.syncFolder(folder);
}

/**
 * Replaces an unreadable config.json with the mnode's configuration, keeping a copy of the old
 * file. Returns false, and changes nothing, if the file is intact: it may belong to another vgroup
 * whose folder was copied here.
 */
export function restoreConfig(fs: FileSystem, folder: string, config: VnodeConfig): boolean {
  if (!(parseConfig(fs, folder) instanceof CorruptionError)) return false;
  if (fs.exists(`${folder}/${CONFIG}`)) copyAside(fs, `${folder}/${CONFIG}`);
  writeConfigFile(fs, folder, config);
  return true;
}

/** A vnode on disk. */
export interface FoundVnode {
  readonly vgId: VgId;
  /** Its configuration, or why it cannot be read. */
  readonly config: VnodeConfig | CorruptionError;
}

/** Lists the vnodes on a disk by ascending vgId, and removes incomplete folders. */
export function listVnodes(place: VnodePlace, isMine: (vgId: number) => boolean): FoundVnode[] {
  const { fs, dataDir } = place;
  const found: FoundVnode[] = [];
  if (!fs.exists(`${dataDir}/vnode`)) return found;
  // Make the listing durable: the process that created a folder may have been killed before its
  // last sync.
  fs.syncFolder(`${dataDir}/vnode`);
  fs.syncFolder(dataDir);
  for (const vgId of vnodeIds(place)) {
    if (!isMine(vgId)) continue;
    const folder = vnodeFolder(place, vgId);
    if (fs.exists(`${folder}/${CONFIG}`) || hasLog(fs, folder)) {
      found.push({ vgId, config: readConfig(fs, folder, vgId) });
    } else {
      fs.removeFolder(folder);
    }
  }
  clearDropped(place, isMine);
  return found;
}

/** Whether the vnode was ever opened, which implies that it had a configuration. */
function hasLog(fs: FileSystem, folder: string): boolean {
  return fs.exists(`${folder}/wal`) && fs.list(`${folder}/wal`).length > 0;
}

/** Removes the leftovers of an interrupted drop, and unfinished seeds (see `seedFolder`). */
function clearDropped({ fs, dataDir }: VnodePlace, isMine: (vgId: number) => boolean): void {
  for (const name of fs.list(`${dataDir}/vnode`)) {
    const vgId = /^vnode(\d+)\.(?:dropped|seed)$/.exec(name)?.[1];
    if (vgId !== undefined && isMine(Number(vgId))) fs.removeFolder(`${dataDir}/vnode/${name}`);
  }
}

/** The vgIds that have a folder, ascending. */
export function vnodeIds({ fs, dataDir }: Pick<VnodePlace, 'fs' | 'dataDir'>): VgId[] {
  if (!fs.exists(`${dataDir}/vnode`)) return [];
  const names = fs.list(`${dataDir}/vnode`).filter((name) => /^vnode\d+$/.test(name));
  return names.map((name) => Number(name.slice(5)) as VgId).sort((a, b) => a - b);
}

/** Counts the vnodes and seeds (see `seedFolder`) on a disk. Throws if it has no vnode/. */
export function vnodeCount({ fs, dataDir }: VnodePlace): number {
  return fs.list(`${dataDir}/vnode`).filter((name) => /^vnode\d+(?:\.seed)?$/.test(name)).length;
}

/**
 * Returns the configuration in a vnode's folder, or the error that explains why it cannot be read.
 */
export function readConfig(
  fs: FileSystem,
  folder: string,
  vgId: number,
): VnodeConfig | CorruptionError {
  const config = parseConfig(fs, folder);
  if (config instanceof CorruptionError || config.vgId === vgId) return config;
  return new CorruptionError(`${folder}/${CONFIG}`, 0, `configuration of vgroup ${config.vgId}`);
}

function parseConfig(fs: FileSystem, folder: string): VnodeConfig | CorruptionError {
  const path = `${folder}/${CONFIG}`;
  try {
    const text = new TextDecoder().decode(fs.readFile(path));
    const { crc32: stored, ...config } = JSON.parse(text) as VnodeConfig & {
      readonly crc32: number;
    };
    if (stored !== configCrc(config))
      return new CorruptionError(path, 0, 'configuration has a wrong checksum');
    return config;
  } catch (error) {
    return new CorruptionError(
      path,
      0,
      `configuration is not readable: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
}

/** CRC-32 of the configuration as compact JSON, with the keys in file order. */
function configCrc(config: VnodeConfig): number {
  return crc32(JSON.stringify(config));
}

/** Returns vnode_bak/ as a `Trash`, whose `tick` removes expired vnodes. */
export function droppedVnodes(
  { fs, dataDir }: VnodePlace,
  services: { readonly clock: Clock; readonly logger: Logger },
  dropGraceMs: () => number = () => 0,
): Trash {
  const folder = `${dataDir}/vnode_bak`;
  const isPrecious = (name: string): boolean => name.includes(SUPERSEDED);
  return new Trash({
    fs,
    ...services,
    folder,
    get keepMs(): number {
      return Math.max(KEEP_DROPPED_MS, dropGraceMs());
    },
    // Free this space only in the worst shortage. In a lesser one, the mnode chooses what is given
    // up.
    isSpaceNeeded: () => diskAccountOf(fs, dataDir).keepsNothing(),
    isPrecious,
  });
}

/**
 * Moves a superseded copy (one that a newer incarnation has replaced) to vnode_bak/, regardless of
 * `keepDropped` and free space. It may have the only copy of some rows, so it stays until an
 * operator removes it.
 */
export function setVnodeAside({ fs, dataDir }: VnodePlace, vgId: VgId): void {
  const folder = vnodeFolder({ dataDir }, vgId);
  if (!fs.exists(folder)) return;
  let copy = 1;
  const nameOf = (): string => `${dataDir}/vnode_bak/vnode${vgId}${SUPERSEDED}${copy}`;
  while (fs.exists(nameOf())) copy++;
  moveToBak({ fs, dataDir }, folder, nameOf());
  fs.syncFolder(`${dataDir}/vnode`);
}

function moveToBak(
  { fs, dataDir }: Pick<VnodePlace, 'fs' | 'dataDir'>,
  folder: string,
  kept: string,
): void {
  makeBak({ fs, dataDir });
  fs.removeFolder(kept);
  fs.rename(folder, kept);
  fs.syncFolder(`${dataDir}/vnode_bak`);
}

function makeBak({ fs, dataDir }: Pick<VnodePlace, 'fs' | 'dataDir'>): void {
  if (fs.exists(`${dataDir}/vnode_bak`)) return;
  fs.makeFolder(`${dataDir}/vnode_bak`);
  fs.syncFolder(dataDir);
}

/**
 * Moves a vnode's folder to vnode_bak/, or removes it if `keepDropped` is off or the disk is short
 * of space.
 */
export function dropVnodeFolder(place: VnodePlace, vgId: VgId): void {
  const { fs, dataDir } = place;
  const keepDropped = place.keepDropped && !diskAccountOf(fs, dataDir).keepsNothing();
  const folder = vnodeFolder(place, vgId);
  if (!fs.exists(folder)) return;
  if (keepDropped) {
    moveToBak(place, folder, droppedFolder(place, vgId));
  } else {
    const dropped = `${folder}${DROPPED}`;
    fs.removeFolder(dropped);
    fs.rename(folder, dropped);
    fs.syncFolder(`${dataDir}/vnode`);
    fs.removeFolder(dropped);
  }
  fs.syncFolder(`${dataDir}/vnode`);
}

/** Returns the path of a dropped vnode in vnode_bak/. */
export function droppedFolder({ dataDir }: VnodePlace, vgId: VgId): string {
  return `${dataDir}/vnode_bak/vnode${vgId}`;
}

/** Whether vnode_bak/ has a complete copy of the vnode. */
export function hasDropped(place: VnodePlace, vgId: VgId): boolean {
  return place.fs.exists(`${droppedFolder(place, vgId)}/${CONFIG}`);
}

/** Moves a dropped vnode back from vnode_bak/ and gives it `config`. */
export function attachDropped(place: VnodePlace, config: VnodeConfig): void {
  moveIntoService(place, droppedFolder(place, config.vgId), config);
  place.fs.syncFolder(`${place.dataDir}/vnode_bak`);
}

/**
 * Removes a dropped vnode from vnode_bak/. Its configuration is removed first, so that a partial
 * copy is never attached.
 */
export function purgeDropped(place: VnodePlace, vgId: VgId): void {
  const { fs } = place;
  const kept = droppedFolder(place, vgId);
  if (fs.exists(`${kept}/${CONFIG}`)) fs.unlink(`${kept}/${CONFIG}`);
  fs.removeFolder(kept);
}

/**
 * Returns the path of a seed: a new vnode that is being built from a copy of another, for a restore
 * or a split.
 */
export function seedFolder(place: VnodePlace, vgId: VgId): string {
  return `${vnodeFolder(place, vgId)}.seed`;
}

/** Turns the finished seed in `folder` into a vnode. */
export function installSeed(
  place: VnodePlace,
  folder: string,
  config: VnodeConfig,
  first: InitialState,
): void {
  bootstrapReplica(place.fs, folder, first);
  moveIntoService(place, folder, config);
}

function moveIntoService(place: VnodePlace, from: string, config: VnodeConfig): void {
  const { fs, dataDir } = place;
  writeConfigFile(fs, from, config);
  fs.makeFolder(`${dataDir}/vnode`);
  fs.rename(from, vnodeFolder(place, config.vgId));
  fs.syncFolder(`${dataDir}/vnode`);
  fs.syncFolder(dataDir);
}
