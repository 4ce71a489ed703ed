import { once } from 'node:events';
import type { Screen } from './screen.ts';

/**
 * Returns a Screen on standard output and standard error. Writes apply back-pressure, and a broken
 * pipe exits quietly.
 */
export function processScreen(): Screen {
  const { stdout, stderr } = process;
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0);
    throw error;
  });
  return {
    async write(text) {
      if (!stdout.write(text)) await once(stdout, 'drain');
    },
    warn(text) {
      stderr.write(text);
    },
    isTerminal: stderr.isTTY,
    get width() {
      return stdout.isTTY && stdout.columns > 0 ? stdout.columns : undefined;
    },
  };
}
