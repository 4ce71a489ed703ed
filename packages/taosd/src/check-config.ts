import path from 'node:path';
import { explainConfig, formatProblem, systemClock } from '@tdnode/common';
import type { ConfigFile } from './config-file.ts';
import { chooseDataDirs } from './data-dir.ts';

/**
 * `--check-config`: prints how taos.cfg is understood, and returns the exit status. Throws
 * StartupError if the data folders do not fit together. Changes nothing on disk.
 */
export function checkConfig(
  file: ConfigFile,
  print: (line: string) => void,
  printError: (line: string) => void,
): number {
  if (file.isMissing) print(`${file.config.configDir} has no taos.cfg, so the defaults apply`);
  for (const line of explainConfig(file, systemClock.now())) print(line);
  for (const problem of file.problems) printError(formatProblem(problem));
  if (file.problems.some(({ level }) => level === 'error')) return 1;
  const { primary, failures } = chooseDataDirs(file).dirs;
  for (const failure of failures) printError(`warning: ${failure}`);
  print(`no errors; the primary data folder is ${path.resolve(primary)}`);
  return 0;
}
