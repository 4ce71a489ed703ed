/** `dist/launcher.js`: the entry of every program and every thread. It sets V8's flags and runs a bundle. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { Bundles, pinSources } from './bundles.ts';
import { shareLaunch, sharedLaunch } from './thread-entry.ts';

interface Program {
  main(words: readonly string[]): Promise<number>;
}

/**
 * Sets V8's flags. A code cache is valid only under the flags that it was written with, so the
 * build calls this too.
 */
export function setRuntimeFlags(): void {
  // V8 11 (Node.js 20) has no mid-tier compiler and optimizes late. With these flags a function
  // collects type feedback and leaves the interpreter at its second call, and is optimized after a
  // seventh of the usual work.
  if (process.versions.v8.startsWith('11.')) {
    setFlagsFromString('--interrupt-budget-factor-for-feedback-allocation=2');
    setFlagsFromString('--no-baseline-batch-compilation');
    setFlagsFromString('--interrupt-budget=10000');
    // It also counts new buffers as growth of the heap, so an engine would collect all of its heap
    // after every 10 MB of rows. This skips full collections below 48 MB, in worker threads only,
    // since the main thread's heap exists already.
    setFlagsFromString('--initial-old-space-size=48');
  }
  // The `taosd` script sets this for the main thread. It would override the other threads' own limits.
  if (process.execArgv.some((word) => word.startsWith('--max-semi-space-size')))
    setFlagsFromString('--max-semi-space-size=0');
  // Otherwise dead buffers are freed by a helper thread, where they wait behind the compiler's jobs.
  setFlagsFromString('--no-concurrent-array-buffer-sweeping');
  // Lets threads trigger garbage collection when they are idle or memory is tight
  // (threads/idle-garbage.ts and early-garbage.ts).
  setFlagsFromString('--expose-gc');
}

/**
 * Resolves when `output` has passed on everything that was written to it, or has lost its reader.
 * Node.js queues what a pipe cannot take at once, and `process.exit` discards that queue.
 */
function drained(output: Writable): Promise<unknown> {
  return new Promise((resolve) => {
    if (output.writableLength === 0) resolve(undefined);
    else output.once('error', resolve).write('', resolve);
  });
}

/**
 * When a thread first detaches a buffer, V8 discards all optimized code that reads typed arrays. A
 * server's main thread does so at its first large request, so it is better done before any exists.
 * Engines are left alone: they can ingest without detaching, and their code is faster until then.
 */
function detachFirstBuffer(): void {
  const buffer = new ArrayBuffer(1);
  structuredClone(buffer, { transfer: [buffer] });
}

/** Runs the program `name` with this process's arguments, and exits with its status. */
export async function runProgram(name: string): Promise<never> {
  setRuntimeFlags();
  const file = fileURLToPath(import.meta.url);
  const folder = path.dirname(file);
  const sources = name === 'taosd' ? pinSources(folder) : undefined;
  const bundles = new Bundles(folder, sources);
  if (sources !== undefined) {
    const code = `${readFileSync(file, 'utf8')}\n//# sourceURL=launcher.js`;
    const launcher = `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
    shareLaunch({ folder, sources, launcher, uncached: bundles.uncached });
    detachFirstBuffer();
  }
  const program = bundles.load(name) as Program;
  const status = await program.main(process.argv.slice(2));
  await Promise.all([process.stdout, process.stderr].map(drained));
  process.exit(status);
}

/** Runs the bundle of a worker thread from the sources that the main thread read at startup. */
export function runThread(name: string): void {
  const launch = sharedLaunch();
  if (launch === undefined) throw new Error(`thread ${name} was not started by the launcher`);
  new Bundles(launch.folder, launch.sources).load(`threads/${name}`);
}
