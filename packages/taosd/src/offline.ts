import type { Command } from './commands/arguments.ts';
import type { DataDirs } from './disks/data-dir.ts';
import { runIntegrity } from './integrity/run.ts';
import { runTakeOver } from './commands/take-over.ts';
import { exitStatusOf, print, printError } from './commands/terminal.ts';

/**
 * Runs a command on the files of a stopped dnode, and resolves with the exit status. This module is
 * a bundle of its own, with its own copy of each class, so it takes plain data and reports its
 * errors itself.
 */
export function runOffline(
  command: 'check' | 'repair' | Extract<Command, { kind: 'takeOver' }>,
  dirs: DataDirs,
): Promise<number> {
  return exitStatusOf(() =>
    typeof command === 'string'
      ? runIntegrity(command, dirs, { print, printError })
      : runTakeOver({ ...command, dirs, print, printError }),
  );
}
