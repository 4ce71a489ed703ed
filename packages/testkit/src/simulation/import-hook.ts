/** A module hook. Loading a module takes real time, so each `import()` in a package's source runs alone. */

/** The name of the global function that does so. */
export const IMPORT_ALONE = 'tdnodeImportAlone';

const SOURCE = /\/packages\/[^/]+\/src\/.*\.ts$/u;
const DYNAMIC_IMPORT = /\bimport\('[^']+'\)/gu;

interface Loaded {
  readonly source?: unknown;
}

/** It serves as a synchronous hook, and as an asynchronous one for Node.js 20. */
export function load<Result extends Loaded | Promise<Loaded>>(
  url: string,
  context: object,
  nextLoad: (url: string, context: object) => Result,
): Result {
  const loaded = nextLoad(url, context);
  if (!SOURCE.test(url)) return loaded;
  return (loaded instanceof Promise ? loaded.then(rewritten) : rewritten(loaded)) as Result;
}

function rewritten(loaded: Loaded): Loaded {
  const source = String(loaded.source).replaceAll(DYNAMIC_IMPORT, `${IMPORT_ALONE}(() => $&)`);
  return { ...loaded, source };
}
