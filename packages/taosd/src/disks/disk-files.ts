/** The files that tie the data folders of a dnode together (format: docs/internals/formats/dnode.md). */
import fs from 'node:fs';
import path from 'node:path';
import { isMissingFile, nodeFileSystem, replaceFile } from '@tdnode/common';
import type { DnodeIdentity } from '@tdnode/dnode';
import { reasonOf, StartupError } from '@tdnode/server';

const IDENTITY = 'dnodeCfg.json';
/** In a secondary folder: a copy of the identity. */
const OWNER = 'owner.json';
/** In the primary folder: every secondary folder that was ever used. */
const DISKS = 'disks.json';

/** What a data folder holds. Lock files do not count: a failed start and `--check` leave them behind. */
export interface FolderContents {
  /** A dnode's identity or an mnode. */
  readonly hasMetadata: boolean;
  readonly hasVnodeFolder: boolean;
  readonly hasVnodes: boolean;
  readonly isFromTdengine: boolean;
  /** The dnode whose secondary folder this is. */
  readonly owner: DnodeIdentity | undefined;
}

/** A missing folder is empty; throws if it cannot be read. */
export function readContents(folder: string): FolderContents {
  const namesIn = (name: string): string[] =>
    unlessMissing(() => fs.readdirSync(path.join(folder, name))) ?? [];
  return {
    hasMetadata: namesIn('dnode').includes(IDENTITY) || namesIn('mnode').length > 0,
    hasVnodeFolder: namesIn('.').includes('vnode'),
    hasVnodes: namesIn('vnode').length > 0,
    isFromTdengine: isFromTdengine(folder),
    owner: readFile(folder, OWNER, isIdentity),
  };
}

/** TDengine 2 has the same file names with other fields, and TDengine 3 has `dnode.json`. */
function isFromTdengine(folder: string): boolean {
  if (fs.existsSync(path.join(folder, 'dnode/dnode.json'))) return true;
  const file = path.join(folder, 'dnode/dnodeEps.json');
  return unlessMissing(() => fs.readFileSync(file, 'utf8').includes('"dnodeFqdn"')) ?? false;
}

/** Returns undefined if the dnode has not joined a cluster. */
export function readIdentity(primary: string): DnodeIdentity | undefined {
  return readFile(primary, IDENTITY, isIdentity);
}

/** Marks a secondary folder as the dnode's. */
export function writeOwner(folder: string, { dnodeId, clusterId }: DnodeIdentity): void {
  writeFile(folder, OWNER, { dnodeId, clusterId });
}

/** Returns the absolute paths of all secondary folders that were ever used. */
export function readUsedFolders(primary: string): readonly string[] {
  return readFile(primary, DISKS, isFolderList)?.folders ?? [];
}

/**
 * Adds to the list of used folders. Entries are never removed, because a `dataDir` line may be
 * deleted and later restored while its disk is not mounted.
 */
export function addUsedFolders(primary: string, added: readonly string[]): void {
  const before = readUsedFolders(primary);
  const folders = [...new Set([...before, ...added.map((folder) => path.resolve(folder))])];
  if (folders.length > before.length) writeFile(primary, DISKS, { folders });
}

function readFile<T>(
  folder: string,
  name: string,
  isValid: (value: unknown) => value is T,
): T | undefined {
  const file = path.join(folder, 'dnode', name);
  let value: unknown;
  try {
    value = unlessMissing((): unknown => JSON.parse(fs.readFileSync(file, 'utf8')));
  } catch (error) {
    throw new StartupError(`${file} cannot be read: ${reasonOf(error)}`);
  }
  if (value === undefined || isValid(value)) return value;
  throw new StartupError(`${file} cannot be read: a field is missing or has the wrong type`);
}

function writeFile(folder: string, name: string, value: object): void {
  const file = path.join(folder, 'dnode', name);
  try {
    replaceFile(nodeFileSystem, file, Buffer.from(`${JSON.stringify(value, undefined, 2)}\n`));
    nodeFileSystem.syncFolder(folder);
  } catch (error) {
    throw new StartupError(`${file} cannot be written: ${reasonOf(error)}`);
  }
}

function isIdentity(value: unknown): value is DnodeIdentity {
  const { dnodeId, clusterId } = Object(value) as Partial<Record<string, unknown>>;
  return typeof dnodeId === 'number' && typeof clusterId === 'string';
}

function isFolderList(value: unknown): value is { readonly folders: string[] } {
  const { folders } = Object(value) as Partial<Record<string, unknown>>;
  return Array.isArray(folders) && folders.every((folder) => typeof folder === 'string');
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isMissingFile(error)) return undefined;
    throw error;
  }
}
