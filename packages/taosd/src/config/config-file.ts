/** Locates and reads taos.cfg. The parser is in `@tdnode/common`. */
import fs from 'node:fs';
import path from 'node:path';
import { isMissingFile, parseConfig, readHostDefaults } from '@tdnode/common';
import type { Config, ConfigEntry, ConfigProblem, DataDirLine } from '@tdnode/common';
import { StartupError, reasonOf } from '@tdnode/server';
import { withUserFolders } from './unconfigured.ts';

/** A configuration, with the problems found in its file. */
export interface ConfigFile {
  /** The file or folder that was asked for. */
  readonly location: string;
  readonly config: Config;
  readonly problems: readonly ConfigProblem[];
  readonly entries: readonly ConfigEntry[];
  /** There is no file, and the defaults apply. */
  readonly isMissing: boolean;
  readonly dataDirs: readonly DataDirLine[];
}

/**
 * Reads `location/taos.cfg`, or `location` itself if it is a file. A location that the user named
 * must exist; if the default one is missing, the default settings apply.
 */
export function readConfigFile(location: string, isExplicit: boolean): ConfigFile {
  const isFile = fs.statSync(location, { throwIfNoEntry: false })?.isFile() === true;
  const file = isFile ? location : path.join(location, 'taos.cfg');
  const bytes = bytesOf(file, isExplicit);
  const isMissing = bytes === undefined;
  const loaded = parseConfig(bytes ?? '', file, readHostDefaults());
  const config = { ...loaded.config, configDir: path.dirname(file) };
  return {
    location,
    config: isMissing ? withUserFolders(config) : config,
    problems: loaded.problems,
    entries: loaded.entries,
    dataDirs: loaded.dataDirs,
    isMissing,
  };
}

function bytesOf(file: string, isExplicit: boolean): Uint8Array | undefined {
  try {
    return fs.readFileSync(file);
  } catch (error) {
    if (!isExplicit && isMissingFile(error)) return undefined;
    const why = isMissingFile(error) ? 'it does not exist' : reasonOf(error);
    throw new StartupError(`the configuration file ${file} cannot be read: ${why}`);
  }
}
