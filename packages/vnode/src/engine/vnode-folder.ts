/**
 * The folder of a vnode: `vnode/vnode<vgId>/` with config.json, wal/, meta/, tsdb/.
 *
 * Making one ends with config.json under its name: a folder without it and without a log was never made, and is
 * cleared away at the next start. Dropping begins with another name (`vnode<vgId>.dropped`), so that a vnode that
 * has lost its configuration is never taken for a dropped one.
 */
import { crc32 } from 'node:zlib';
import {
  CorruptionError,
  Trash,
  copyAside,
  type Clock,
  type FileSystem,
  type Logger,
  type VgId,
} from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { foundReplica, hasReplica, type FirstState } from '@tdnode/sync';
import { VNODE_FOLDERS } from '../vnode.ts';

/** Name of a vnode's configuration. */
export const CONFIG = 'config.json';
/** A dropped vnode's folder is renamed so before it is removed. */
const DROPPED = '.dropped';
/** In the name of a copy in vnode_bak/ that is not to be removed. */
const SUPERSEDED = '.superseded-';
/** Uptime for which a dropped vnode stays in vnode_bak/, at least, unless it is purged. */
const KEEP_DROPPED_MS = 7 * 86_400_000;

/** One disk with vnodes; `vnode-disks.ts` chooses among several. */
export interface VnodePlace {
  readonly fs: FileSystem;
  readonly dataDir: string;
  /** Whether a dropped vnode is moved to vnode_bak/ instead of being removed. */
  readonly keepDropped: boolean;
  /** Free space below which nothing that was removed is kept; 0. */
  readonly reserveBytes?: number;
}

/** A vnode's folder. */
export function vnodeFolder(place: Pick<VnodePlace, 'dataDir'>, vgId: number): string {
  return `${place.dataDir}/vnode/vnode${vgId}`;
}

/** Makes the folder of a new vnode, with what its replica begins with; keeps one that is there already. */
export function createVnodeFolder(place: VnodePlace, config: VnodeConfig, first: FirstState): void {
  const { fs, dataDir } = place;
  const folder = vnodeFolder(place, config.vgId);
  for (const name of VNODE_FOLDERS) fs.makeFolder(`${folder}/${name}`);
  if (!hasReplica(fs, folder)) foundReplica(fs, folder, first);
  writeConfigFile(fs, folder, config);
  fs.syncFolder(`${dataDir}/vnode`);
  fs.syncFolder(dataDir);
}

/** Replaces config.json: written beside, synced, renamed, folder synced. */
export function writeConfig(place: VnodePlace, config: VnodeConfig): void {
  writeConfigFile(place.fs, vnodeFolder(place, config.vgId), config);
}

/** The same, by folder. */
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
 * Replaces a config.json that cannot be read by the mnode's configuration, and keeps a copy of the old one. Returns false, and changes
 * nothing, if the file is sound: it may then be that of another vgroup, whose folder was copied here.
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

/** The vnodes on disk, ascending; clears away folders that were never finished. */
export function listVnodes(place: VnodePlace, isMine: (vgId: number) => boolean): FoundVnode[] {
  const { fs, dataDir } = place;
  const found: FoundVnode[] = [];
  if (!fs.exists(`${dataDir}/vnode`)) return found;
  // What is found is on the disk from now on: the process that made it may have been killed before its last sync.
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

/** Whether the vnode was ever opened: then its configuration was there. */
function hasLog(fs: FileSystem, folder: string): boolean {
  return fs.exists(`${folder}/wal`) && fs.list(`${folder}/wal`).length > 0;
}

/** Removes what an interrupted drop or seed left. */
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

/** Vnodes and seeds on a disk; throws if it has no vnode/. */
export function vnodeCount({ fs, dataDir }: VnodePlace): number {
  return fs.list(`${dataDir}/vnode`).filter((name) => /^vnode\d+(?:\.seed)?$/.test(name)).length;
}

/** The configuration in a vnode's folder, or why it cannot be read. */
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

/** CRC-32 of the configuration as compact JSON, in the file's own order of keys. */
function configCrc(config: VnodeConfig): number {
  return crc32(JSON.stringify(config));
}

/** The vnodes that were dropped here, in vnode_bak/; whoever ticks it has the old ones removed. */
export function droppedVnodes(
  { fs, dataDir, reserveBytes = 0 }: VnodePlace,
  services: { readonly clock: Clock; readonly logger: Logger },
  dropGraceMs = 0,
): Trash {
  const folder = `${dataDir}/vnode_bak`;
  const keepMs = Math.max(KEEP_DROPPED_MS, dropGraceMs);
  const isPrecious = (name: string): boolean => name.includes(SUPERSEDED);
  return new Trash({ fs, ...services, folder, keepMs, reserveBytes, isPrecious });
}

/**
 * Moves a copy that the vgroup went on without to vnode_bak/, whatever the place says and however full the disk is: it may
 * have rows that nobody else has, so it stays until somebody removes it by hand.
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

/** Moves a vnode's folder away, or removes it: at once where the disk is short of space. */
export function dropVnodeFolder(place: VnodePlace, vgId: VgId): void {
  const { fs, dataDir, reserveBytes = 0 } = place;
  const keepDropped = place.keepDropped && (fs.freeBytes?.(dataDir) ?? Infinity) >= reserveBytes;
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

/** Where a dropped vnode is kept. */
export function droppedFolder({ dataDir }: VnodePlace, vgId: VgId): string {
  return `${dataDir}/vnode_bak/vnode${vgId}`;
}

/** Whether vnode_bak/ has the whole vnode. */
export function hasDropped(place: VnodePlace, vgId: VgId): boolean {
  return place.fs.exists(`${droppedFolder(place, vgId)}/${CONFIG}`);
}

/** Moves a dropped vnode back from vnode_bak/ and gives it `config`. */
export function attachDropped(place: VnodePlace, config: VnodeConfig): void {
  moveIntoService(place, droppedFolder(place, config.vgId), config);
  place.fs.syncFolder(`${place.dataDir}/vnode_bak`);
}

/** Removes a dropped vnode from vnode_bak/. Its configuration goes first, so that a part of it is never attached. */
export function purgeDropped(place: VnodePlace, vgId: VgId): void {
  const { fs } = place;
  const kept = droppedFolder(place, vgId);
  if (fs.exists(`${kept}/${CONFIG}`)) fs.unlink(`${kept}/${CONFIG}`);
  fs.removeFolder(kept);
}

/** Where a new vnode is built from an image. */
export function seedFolder(place: VnodePlace, vgId: VgId): string {
  return `${vnodeFolder(place, vgId)}.seed`;
}

/** Turns the finished seed in `folder` into a vnode. */
export function installSeed(
  place: VnodePlace,
  folder: string,
  config: VnodeConfig,
  first: FirstState,
): void {
  foundReplica(place.fs, folder, first);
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
