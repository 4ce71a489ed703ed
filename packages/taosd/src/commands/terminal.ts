/** The output of `taosd`'s commands. */
import { UsageError } from '@tdnode/cli';
import { startupMessage } from '@tdnode/server';

/** Writes a line to stdout. */
export const print = (line: string): void => void process.stdout.write(`${line}\n`);
/** Writes a line to stderr. */
export const printError = (line: string): void => void process.stderr.write(`${line}\n`);

/** Resolves with a command's exit status, or prints why it failed and resolves with 1. */
export async function exitStatusOf(command: () => number | Promise<number>): Promise<number> {
  try {
    return await command();
  } catch (error) {
    printError(`taosd: ${error instanceof UsageError ? error.message : startupMessage(error)}`);
    return 1;
  }
}
