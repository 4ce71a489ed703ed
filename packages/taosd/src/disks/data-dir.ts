/**
 * Sorts the `dataDir` lines into the primary folder, usable secondary folders and unusable ones.
 * Changes nothing on disk.
 *
 * The folder with the dnode's identity is primary, whatever the line order and the primary mark
 * say: starting in any other would found an empty cluster beside the real one.
 */
import fs from 'node:fs';
import path from 'node:path';
import { describeProblem, type DataDirLine } from '@tdnode/common';
import type { DnodeIdentity } from '@tdnode/dnode';
import { reasonOf, StartupError } from '@tdnode/server';
import type { ConfigFile } from '../config/config-file.ts';
import { readContents, readIdentity, readUsedFolders, type FolderContents } from './disk-files.ts';

/** The data folders of a dnode. */
export interface DataDirs {
  readonly primary: string;
  /** Folders for vnodes only. New ones may not exist yet. */
  readonly secondary: readonly string[];
  /** An error message for each secondary folder that cannot be used. */
  readonly failures: readonly string[];
}

/** A configuration whose `dataDir` is the primary folder. */
export interface DataDirChoice extends ConfigFile {
  readonly dirs: DataDirs;
}

interface Candidate extends DataDirLine {
  readonly realPath: string;
  /** Undefined if the folder cannot be read; `failure` has the reason. */
  readonly contents?: FolderContents;
  readonly failure?: string;
}

/**
 * Throws StartupError if a line is faulty, if the folders are not those of one dnode, or if its
 * primary folder is not among them.
 */
export function chooseDataDirs(file: ConfigFile): DataDirChoice {
  const faulty = file.problems.find(
    ({ level, name }) => level === 'error' && /^dataDir$/i.test(name),
  );
  if (faulty !== undefined) throw new StartupError(describeProblem(faulty));
  const { configDir, dataDir } = file.config;
  const implied = { file: configDir, line: 0, folder: dataDir, isPrimary: undefined };
  const candidates = (file.dataDirs.length > 0 ? file.dataDirs : [implied]).map(inspect);
  const foreign = candidates.find(({ contents }) => contents?.isFromTdengine === true);
  if (foreign !== undefined)
    throw new StartupError(
      `dataDir ${foreign.folder} holds TDengine's data, which TDnode cannot open: name another folder, and move the rows as docs/start/migration.md describes`,
    );
  const primary = choosePrimary(candidates);
  const others = distinct(candidates).filter(({ realPath }) => realPath !== primary.realPath);
  const identity = others.length > 0 ? readIdentity(primary.folder) : undefined;
  const used = others.length > 0 ? readUsedFolders(primary.folder) : [];
  const secondary: string[] = [];
  const failures: string[] = [];
  for (const other of others) {
    requireOwn(other, primary.folder, identity);
    const failure = other.failure ?? absenceOf(other, used);
    if (failure === undefined) secondary.push(other.folder);
    else failures.push(unusable(other.folder, failure));
  }
  const dirs = { primary: primary.folder, secondary, failures };
  return { ...file, config: { ...file.config, dataDir: primary.folder }, dirs };
}

/** Returns the error message for a secondary folder that is skipped. */
export function unusable(folder: string, why: string): string {
  return `dataDir ${folder} is not used, and its vnodes are missing on this dnode: ${why}`;
}

function inspect(line: DataDirLine): Candidate {
  const { folder } = line;
  const realPath = realPathOf(path.resolve(folder));
  try {
    return { ...line, realPath, contents: readContents(folder) };
  } catch (error) {
    return { ...line, realPath, failure: reasonOf(error) };
  }
}

/** Resolves the links in the part of the path that exists. */
function realPathOf(folder: string): string {
  if (fs.existsSync(folder)) return fs.realpathSync(folder);
  return path.join(realPathOf(path.dirname(folder)), path.basename(folder));
}

function distinct(candidates: readonly Candidate[]): Candidate[] {
  return [...new Map(candidates.map((one) => [one.realPath, one])).values()];
}

function choosePrimary(candidates: readonly Candidate[]): Candidate {
  const folders = distinct(candidates);
  const holders = folders.filter(({ contents }) => contents?.hasMetadata === true);
  if (holders.length > 1) {
    const names = holders.map(({ folder, line }) => `${folder} (line ${line})`).join(', ');
    throw new StartupError(
      `several dataDir folders in ${holders[0]!.file} hold a dnode's identity or an mnode: ${names}; a dnode has one primary folder, so keep only the line of the right one`,
    );
  }
  if (holders[0] !== undefined) return holders[0];
  folders.forEach(requireNoFormerData);
  for (const { file, line, folder, failure, contents } of folders) {
    // If there is only one folder, the startup checks report its failure.
    if (failure !== undefined && folders.length > 1)
      throw new StartupError(
        `${file}:${line}: cannot tell whether dataDir ${folder} holds data: ${failure}`,
      );
    if (contents?.owner !== undefined) throw lostPrimary(folder, contents.owner);
  }
  return (
    folders.find(({ contents }) => contents?.hasVnodes === true) ??
    candidates.findLast(({ isPrimary }) => isPrimary === true) ??
    candidates.findLast(({ isPrimary }) => isPrimary === undefined) ??
    candidates.at(-1)!
  );
}

/**
 * Keeps a dnode from starting empty beside the data folder of release 0.2.0, which read its line as
 * another folder.
 */
function requireNoFormerData(candidate: Candidate): void {
  const { file, line, folder, formerFolder } = candidate;
  if (formerFolder === undefined) return;
  const { contents, realPath } = inspect({
    file,
    line,
    folder: formerFolder,
    isPrimary: undefined,
  });
  if (contents?.hasMetadata !== true) return;
  throw new StartupError(
    `${file}:${line}: dataDir ${folder} holds no dnode, but ${realPath} does, which TDnode 0.2.0 used for this line: name that folder or move its content; to start empty, write dataDir @${folder}@`,
  );
}

function lostPrimary(folder: string, owner: DnodeIdentity): StartupError {
  return new StartupError(
    `dataDir ${folder} is a secondary folder of ${nameOf(owner)}, but no dataDir holds that dnode's identity: mount its primary disk, or restore its dataDir line; to start as an empty dnode instead, move everything out of ${folder}`,
  );
}

/** Throws if a secondary folder may hold another dnode's vnodes, which the mnode would drop. */
function requireOwn(
  { folder, contents }: Candidate,
  primary: string,
  identity: DnodeIdentity | undefined,
): void {
  const owner = contents?.owner;
  const remedy = 'remove its line, or move everything out of it';
  if (owner === undefined) {
    if (contents?.hasVnodes !== true) return;
    throw new StartupError(
      `dataDir ${folder} holds vnodes, but no dnode/owner.json that says whose they are: ${remedy}; if they are this dnode's, copy ${primary}/dnode/dnodeCfg.json to ${folder}/dnode/owner.json`,
    );
  }
  if (identity === undefined) throw lostPrimary(folder, owner);
  if (owner.dnodeId !== identity.dnodeId || owner.clusterId !== identity.clusterId)
    throw new StartupError(
      `dataDir ${folder} belongs to ${nameOf(owner)}, but ${primary} to ${nameOf(identity)}: ${remedy}`,
    );
}

/**
 * A folder that was in use and is blank now may be a mount point without its disk. Vnodes written
 * there would vanish under the disk when it is mounted, so the operator has to confirm a
 * replacement.
 */
function absenceOf({ folder, contents }: Candidate, used: readonly string[]): string | undefined {
  const isBlank = contents?.owner === undefined && contents?.hasVnodeFolder !== true;
  if (!isBlank || !used.includes(path.resolve(folder))) return undefined;
  return `it was in use and is now missing or empty; mount its disk and restart taosd, or, if the disk was replaced, create the folder ${path.join(folder, 'vnode')} and restart taosd`;
}

function nameOf({ dnodeId, clusterId }: DnodeIdentity): string {
  return `dnode ${dnodeId} of cluster ${clusterId}`;
}
