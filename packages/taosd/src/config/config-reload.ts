import { isDeepStrictEqual } from 'node:util';
import {
  ReloadableRemotes,
  describeProblem,
  hasFlag,
  isRemoteParameter,
  parameterNames,
  type Logger,
  type ParameterName,
} from '@tdnode/common';
import { StartupError, startupMessage } from '@tdnode/server';
import { remoteFaults } from './config-faults.ts';
import { readConfigFile, type ConfigFile } from './config-file.ts';

/**
 * Handles SIGHUP: reads taos.cfg again, takes all of its remotes or none, and logs the outcome. Of
 * the changes it logs only names, since values may be secret. `started` is the file as the server
 * read it at its start.
 */
export function reloadConfig(
  started: ConfigFile,
  remotes: ReloadableRemotes,
  logger: Logger,
): void {
  let file: ConfigFile;
  try {
    file = readConfigFile(started.location, !started.isMissing);
    requireUsable(file, remotes);
  } catch (error) {
    logger.error(
      'UTL',
      `taos.cfg not reloaded, the previous values stay in use: ${startupMessage(error)}`,
    );
    return;
  }
  for (const problem of file.problems) logger.warn('UTL', describeProblem(problem));
  const waiting = parameterNames.filter((name) => needsRestart(name, started, file));
  if (waiting.length > 0)
    logger.warn('UTL', `these changes in taos.cfg need a restart: ${waiting.join(', ')}`);
  const changes = remotes.replace(file.config);
  const list = changes
    .map(({ parameter, name, kind }) => `${parameter} ${name} ${kind}`)
    .join(', ');
  logger.info('UTL', `taos.cfg reloaded: ${list || 'no broker or target has changed'}`);
}

function requireUsable({ config, problems }: ConfigFile, current: ReloadableRemotes): void {
  const errors = problems.filter(({ level }) => level === 'error').map(describeProblem);
  // A fault with which the server already runs must not block other changes.
  const known = remoteFaults(current);
  const faults = remoteFaults(new ReloadableRemotes(config)).filter((one) => !known.includes(one));
  const reasons = [...errors, ...faults];
  if (reasons.length > 0) throw new StartupError(reasons.join('; '));
}

function needsRestart(name: ParameterName, before: ConfigFile, after: ConfigFile): boolean {
  if (isRemoteParameter(name) || hasFlag(name, 'unused')) return false;
  if (name !== 'dataDir') return before.config[name] !== after.config[name];
  return !isDeepStrictEqual(dataFolders(before), dataFolders(after));
}

function dataFolders({ dataDirs }: ConfigFile): Set<string> {
  return new Set(dataDirs.map(({ folder }) => folder));
}
