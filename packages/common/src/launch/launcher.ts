/** `dist/launcher.js`: the entry of every program and every thread. It runs a bundle. V8's flags are in `bin/taosd`. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { Bundles, pinSources } from './bundles.ts';
import { openManual } from './manual-file.ts';
import { shareLaunch, sharedLaunch } from './thread-entry.ts';

/** The major version in `engines` of package.json. */
const MIN_NODE_VERSION = 26;

interface Program {
  main(words: readonly string[]): Promise<number>;
}

/**
 * Keeps the size that `bin/taosd` gives the main thread's young generation from overriding the smaller
 * ones of other threads. Node.js has no option for one thread. Changing this flag while V8 runs is
 * safe, because V8 reads it only when it creates a heap, and no other thread exists yet.
 */
export function confineYoungGenerationFlag(): void {
  if (process.execArgv.some((word) => word.startsWith('--max-semi-space-size')))
    setFlagsFromString('--max-semi-space-size=0');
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
 * server's threads would do so at their first large request or flush. Detaching one at startup is
 * cheaper, because no optimized code exists yet.
 */
function detachFirstBuffer(): void {
  const buffer = new ArrayBuffer(1);
  structuredClone(buffer, { transfer: [buffer] });
}

/** An older Node.js would start, and then fail at the first use of a feature that it lacks. */
function exitIfNodeIsTooOld(name: string): void {
  const version = process.versions.node;
  if (Number.parseInt(version, 10) >= MIN_NODE_VERSION) return;
  process.stderr.write(
    `${name} needs Node.js ${MIN_NODE_VERSION} or later, but ${process.execPath} is ${version}\n`,
  );
  process.exit(1);
}

/** Runs the program `name` with this process's arguments, and exits with its status. */
export async function runProgram(name: string): Promise<never> {
  exitIfNodeIsTooOld(name);
  confineYoungGenerationFlag();
  const file = fileURLToPath(import.meta.url);
  const folder = path.dirname(file);
  const sources = name === 'taosd' ? pinSources(folder) : undefined;
  const bundles = new Bundles(folder, sources);
  if (sources !== undefined) {
    const code = `${readFileSync(file, 'utf8')}\n//# sourceURL=launcher.js`;
    const launcher = `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
    shareLaunch({
      folder,
      sources,
      launcher,
      uncached: bundles.uncached,
      manual: openManual(folder),
    });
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
  detachFirstBuffer();
  new Bundles(launch.folder, launch.sources).load(`threads/${name}`);
}
