import path from 'node:path';
import { describeProblem, explainConfig, systemClock, type Finding } from '@tdnode/common';
import { featureFaults } from '../config/config-faults.ts';
import type { ConfigFile } from '../config/config-file.ts';
import { chooseDataDirs } from '../disks/data-dir.ts';
import { rehearseStart } from './rehearse-start.ts';

/**
 * `--check-config`: prints how taos.cfg is understood and what would not work on this host, and
 * resolves with the exit status. Throws StartupError if the data folders do not fit together.
 * Changes nothing on disk.
 */
export async function checkConfig(
  file: ConfigFile,
  print: (line: string) => void,
  printError: (line: string) => void,
): Promise<number> {
  let errors = 0;
  const report = ({ level, text }: Finding): void => {
    if (level !== 'warning') errors++;
    printError(`${level === 'warning' ? 'warning' : 'error'}: ${text}`);
  };
  if (file.isMissing) print(`${file.config.configDir} has no taos.cfg, so the defaults apply`);
  for (const line of explainConfig(file, systemClock.now())) print(line);
  for (const problem of file.problems) report({ ...problem, text: describeProblem(problem) });
  // The further checks would see defaults in place of the rejected lines.
  if (errors > 0) return 1;
  const { config, dirs } = chooseDataDirs(file);
  for (const text of dirs.failures) report({ level: 'warning', text });
  for (const finding of await rehearseStart(config)) report(finding);
  for (const text of await featureFaults(config, process.env)) report({ level: 'fault', text });
  if (errors > 0) return 1;
  print(`no errors; the primary data folder is ${path.resolve(dirs.primary)}`);
  return 0;
}
