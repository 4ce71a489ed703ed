/** Finds the code of a worker thread, whether the program runs from its bundles or from the compiled packages. */
import path from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import type { PinnedSources } from './bundles.ts';
import { readManual, type SiteFile } from './manual-file.ts';

const KEY = 'tdnode:launch';

/** The code that the main thread read at startup. Every thread started later inherits it. */
export interface Launch {
  readonly folder: string;
  readonly sources: PinnedSources;
  /** The launcher module as a `data:` URL. */
  readonly launcher: string;
  /** The main thread's `Bundles.uncached`. */
  readonly uncached: ReadonlySet<string>;
  /** The descriptor from `openManual`. */
  readonly manual: number | undefined;
}

/** Passes `launch` to all threads that are started from now on. */
export function shareLaunch(launch: Launch): void {
  setEnvironmentData(KEY, launch);
}

/**
 * Returns what `shareLaunch` published. Undefined in programs other than `taosd`, and where the
 * compiled packages run without the launcher, as in tests and benchmarks of one package.
 */
export function sharedLaunch(): Launch | undefined {
  return getEnvironmentData(KEY) as Launch | undefined;
}

/**
 * Returns the URL to pass to `new Worker` for the thread whose source is `module`. Under the
 * launcher (launcher.ts), it is a `data:` URL that runs the thread's bundle from memory, so the
 * file `module` need not exist.
 */
export function threadEntry(module: URL): URL {
  const launch = sharedLaunch();
  if (launch === undefined) return module;
  const name = path.basename(module.pathname, '.js');
  const code = `import { runThread } from '${launch.launcher}';\nrunThread('${name}');\n//# sourceURL=${name}`;
  return new URL(`data:text/javascript,${encodeURIComponent(code)}`);
}

/** Whether the server's code had to be compiled, because the build's cache did not fit. */
export function lacksCodeCache(): boolean {
  return sharedLaunch()?.uncached.has('taosd') === true;
}

/** Reads the manual of the release that this server was started from. Without the launcher it is empty. */
export async function readOwnManual(): Promise<SiteFile[]> {
  const descriptor = sharedLaunch()?.manual;
  return descriptor === undefined ? [] : readManual(descriptor);
}
