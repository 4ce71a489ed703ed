/**
 * Chooses among several `dataDir` lines. A dnode keeps everything in one folder, so the folder that already holds data wins over
 * line order and the primary mark: starting in any other would found an empty cluster beside the real one.
 */
import fs from 'node:fs';
import path from 'node:path';
import type { ConfigProblem, DataDirLine } from '@tdnode/common';
import type { ConfigFile } from './config-file.ts';
import { errnoOf, reasonOf, StartupError } from './startup-error.ts';

/** A configuration whose `dataDir` is settled. */
export interface DataDirChoice extends ConfigFile {
  /** One warning for each folder that is not used; `problems` includes them. */
  readonly ignored: readonly ConfigProblem[];
}

/** Throws StartupError if several of the folders hold data, or if one of them cannot be inspected. */
export function chooseDataDir(file: ConfigFile): DataDirChoice {
  const lines = file.dataDirs;
  if (lines.length < 2) return { ...file, ignored: [] };
  const candidates = lines.map((line) => ({ ...line, ...inspect(line) }));
  const withData = new Map(
    candidates.filter(({ hasData }) => hasData).map((one) => [one.realPath, one]),
  );
  if (withData.size > 1) {
    const folders = Array.from(withData.values(), ({ folder, line }) => `${folder} (line ${line})`);
    throw new StartupError(
      `several dataDir folders in ${lines[0]!.file} hold data: ${folders.join(', ')}; a dnode uses one folder, so keep only the line of the right one`,
    );
  }
  const [holder] = withData.values();
  const chosen =
    holder ??
    candidates.findLast(({ isPrimary }) => isPrimary === true) ??
    candidates.findLast(({ isPrimary }) => isPrimary === undefined) ??
    candidates.at(-1)!;
  const reason = holder === undefined ? 'no listed folder holds data yet' : 'it holds the data';
  const ignored = candidates
    .filter(({ realPath }) => realPath !== chosen.realPath)
    .map(({ file: name, line, folder }): ConfigProblem => ({
      level: 'warning',
      file: name,
      line,
      name: 'dataDir',
      value: folder,
      text: `ignored, a dnode uses one data folder; using ${chosen.folder} (${reason})`,
    }));
  const config = { ...file.config, dataDir: chosen.folder };
  return { ...file, config, problems: [...file.problems, ...ignored], ignored };
}

/** Lock files do not count as data: a failed start and `--check` leave them behind. */
function inspect({ folder, file, line }: DataDirLine): {
  readonly realPath: string;
  readonly hasData: boolean;
} {
  try {
    const hasData =
      namesIn(path.join(folder, 'dnode')).includes('dnodeCfg.json') ||
      namesIn(path.join(folder, 'mnode')).length > 0 ||
      namesIn(path.join(folder, 'vnode')).length > 0;
    return {
      realPath: fs.existsSync(folder) ? fs.realpathSync(folder) : path.resolve(folder),
      hasData,
    };
  } catch (error) {
    throw new StartupError(
      `${file}:${line}: cannot tell whether dataDir ${folder} holds data: ${reasonOf(error)}`,
    );
  }
}

function namesIn(folder: string): string[] {
  try {
    return fs.readdirSync(folder);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return [];
    throw error;
  }
}
