/**
 * A guard is a shell that cleans up after this process. It waits for the end of its input, a pipe
 * that the kernel closes however this process ends. Killing a guard dismisses it.
 */
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';

/** Runs a command that is killed when this process ends, even if it hangs or is suspended then. */
export function spawnGuarded(command: readonly string[], options: SpawnOptions): ChildProcess {
  const guard = startGuard('read -r pid || exit; read -r _; kill -KILL "$pid"', []);
  // The child itself tells the guard its id, so that it is unguarded at no moment.
  const child = spawnShell('echo $$ >&3; exec "$@" 3>&-', command, {
    ...options,
    stdio: ['ignore', 'pipe', 'pipe', guard.stdin],
  });
  return child.once('exit', () => guard.kill());
}

/** Starts a guard that removes a folder, after a pause in which the servers in it are killed. */
export function guardFolder(folder: string): ChildProcess {
  return startGuard('read -r _; sleep 1; rm -rf -- "$1"', [folder]);
}

function startGuard(script: string, words: readonly string[]): ChildProcess {
  // Detached, it survives a signal to this whole process group.
  return spawnShell(script, words, { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
}

function spawnShell(script: string, words: readonly string[], options: SpawnOptions): ChildProcess {
  const shell = spawn('/bin/sh', ['-c', script, 'tdnode', ...words], options);
  if (shell.pid === undefined) {
    // Node.js gives the cause only later, in an event that must not end the caller's process.
    shell.once('error', (error) => process.emitWarning(error));
    throw new Error(
      `/bin/sh cannot be run in ${String(options.cwd ?? process.cwd())}: one of them is missing, or the limit of processes or open files is reached`,
    );
  }
  shell.unref();
  return shell;
}
