/** A module hook. Loading a module takes real time, so each `import()` in a package's source runs alone. */
import type { LoadHookSync } from 'node:module';

/** The name of the global function that does so. */
export const IMPORT_ALONE = 'tdnodeImportAlone';

const SOURCE = /\/packages\/[^/]+\/src\/.*\.ts$/u;
const DYNAMIC_IMPORT = /\bimport\('[^']+'\)/gu;

/** Wraps the dynamic imports of a source file in calls of the function `IMPORT_ALONE`. */
export const load: LoadHookSync = (url, context, nextLoad) => {
  const loaded = nextLoad(url, context);
  if (!SOURCE.test(url)) return loaded;
  // `scripts/typescript/hooks.mjs` has loaded the file, and returns it as a string.
  const source = loaded.source as string;
  return { ...loaded, source: source.replaceAll(DYNAMIC_IMPORT, `${IMPORT_ALONE}(() => $&)`) };
};
