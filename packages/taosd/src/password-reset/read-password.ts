/**
 * Reads a new password from standard input, never from the command line, where other users and the
 * shell history would see it.
 */
import readline from 'node:readline';
import { StartupError } from '@tdnode/server';

/**
 * On a terminal, asks twice without echo; otherwise takes the first line. Throws StartupError if
 * the input ends first.
 */
export async function readNewPassword(): Promise<string> {
  const terminal = process.stdin.isTTY;
  // A terminal interface without an output switches the echo off and prints nothing itself.
  using input = readline.createInterface({ input: process.stdin, terminal, historySize: 0 });
  const lines = input[Symbol.asyncIterator]();
  const ask = async (prompt: string): Promise<string> => {
    if (terminal) process.stderr.write(prompt);
    const line = await lines.next();
    if (terminal) process.stderr.write('\n');
    if (line.done === true)
      throw new StartupError('no password on standard input; nothing was changed');
    return line.value;
  };
  const password = await ask('New password for root: ');
  if (terminal && password !== (await ask('Repeat the password: ')))
    throw new StartupError('the two passwords differ; nothing was changed');
  return password;
}
