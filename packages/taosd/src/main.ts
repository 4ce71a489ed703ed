/** Entry point of `taosd`. Exits with 0 on success, or with 1 and the reason on stderr. */
import { helpText } from '@tdnode/cli';
import { defaultConfig, dumpConfig, formatProblem, systemClock } from '@tdnode/common';
import { parseArguments, program } from './commands/arguments.ts';
import { checkConfig } from './commands/check-config.ts';
import { writeClientConfig } from './commands/client-config.ts';
import { readConfigFile } from './config/config-file.ts';
import { runDaemon } from './daemon/daemon.ts';
import { chooseDataDirs } from './disks/data-dir.ts';
import { becomeOwnerOf, restrictUmask } from './host/owner.ts';
import { runPasswordReset } from './password-reset/command.ts';
import { probe } from './commands/probe.ts';
import { exitStatusOf, print, printError } from './commands/terminal.ts';
import { versionLines } from './commands/version.ts';

/**
 * Runs the command in `args`, the arguments after the program name. Resolves with the exit status.
 */
export function main(args: readonly string[]): Promise<number> {
  return exitStatusOf(() => run(args));
}

async function run(args: readonly string[]): Promise<number> {
  restrictUmask();
  const command = parseArguments(args);
  if (command.kind === 'help') {
    process.stdout.write(helpText(program));
    return 0;
  }
  if (command.kind === 'version') {
    versionLines(defaultConfig()).forEach(print);
    return 0;
  }
  const loaded = readConfigFile(command.configPath, command.isExplicit);
  if (command.kind === 'probe') {
    const reason = await probe(loaded.config, command.state);
    if (reason !== undefined) printError(`taosd is not ${command.state}: ${reason}`);
    return reason === undefined ? 0 : 1;
  }
  if (command.kind === 'checkConfig') return checkConfig(loaded, print, printError);
  if (command.kind === 'writeClientConfig') {
    writeClientConfig(loaded);
    return 0;
  }
  const file = chooseDataDirs(loaded);
  if (command.kind === 'run' || command.kind === 'newCluster')
    return runDaemon(file, command.kind === 'newCluster', printError);
  if (command.kind === 'resetRootPassword') {
    becomeOwnerOf(file.config.dataDir);
    return runPasswordReset(file.config.dataDir, print);
  }
  if (command.kind === 'check' || command.kind === 'repair' || command.kind === 'takeOver') {
    const { runOffline } = await import('./offline.ts');
    becomeOwnerOf(file.config.dataDir);
    return runOffline(command.kind === 'takeOver' ? command : command.kind, file.dirs);
  }
  dumpConfig(file.config, systemClock.now()).forEach(print);
  for (const failure of file.dirs.failures) printError(`warning: ${failure}`);
  for (const problem of file.problems) printError(formatProblem(problem));
  return file.problems.some(({ level }) => level === 'error') ? 1 : 0;
}
