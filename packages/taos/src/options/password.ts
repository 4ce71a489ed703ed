import readline from 'node:readline';
import { Writable } from 'node:stream';

/** Prompts for a password without echo. If the input is not a terminal, reads its first line. */
export async function askPassword(
  input: NodeJS.ReadStream,
  output: NodeJS.WriteStream,
): Promise<string> {
  // Discards readline's echo.
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const line = readline.createInterface({ input, output: silent, terminal: input.isTTY });
  output.write('Enter password: '); // only after terminal echo is off
  try {
    return await new Promise((resolve, reject) => {
      line.once('line', resolve);
      line.once('close', () => resolve(''));
      line.once('SIGINT', () => reject(new Error('interrupted')));
    });
  } finally {
    line.close();
    output.write('\n');
  }
}
