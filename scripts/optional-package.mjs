// Bundles a package that few servers use as a library, which is loaded at the first call of an export. It may export
// only functions.
//
// The program passes in what the package imports from the other packages, so both have the same classes and state. With
// `import()`, the code would stay in the program's bundle, and esbuild would wrap every shared module in a lazy initializer.
import { build } from 'esbuild';

/**
 * Returns the library's build result, and the plugin that gives the program a stand-in for the package. `options` are esbuild's,
 * for a CommonJS script.
 */
export async function optionalPackage({ name, entry }, options) {
  const alone = {
    ...options,
    entryPoints: { [`lib/tdnode-${name}`]: entry },
    external: ['@tdnode/*'],
  };
  const library = await build({
    ...alone,
    banner: {
      // The package's top-level names share this scope, and none of them has a dollar sign.
      js: "'use strict';const $outer = require;module.exports = ($shared) => {const module = {}, require = (id) => $shared[id] ?? $outer(id);",
    },
    footer: { js: 'return module.exports;};' },
  });
  const asModule = await build({
    ...alone,
    format: 'esm',
    minifyWhitespace: false,
    lineLimit: 0,
    sourcemap: false,
  });
  const imports = [...importsOf(asModule.outputFiles[0].text)];
  const shared = imports.map(
    ([id, names], i) => `'${id}': {${[...names].map((one) => `${one}: p${i}.${one}`).join()}}`,
  );
  const [{ exports }] = Object.values(asModule.metafile.outputs);
  const contents = `${imports.map(([id], i) => `import * as p${i} from '${id}';`).join('')}
    let loaded;
    const load = () => (loaded ??= require('bundle:lib/tdnode-${name}')({${shared.join()}}));
    ${exports.map((one) => `export const ${one} = (...args) => load().${one}(...args);`).join('')}`;
  const plugin = {
    name: `@tdnode/${name} is a library`,
    setup(bundler) {
      bundler.onResolve({ filter: /^bundle:/ }, () => ({ external: true }));
      bundler.onLoad({ filter: /index\.js$/ }, ({ path }) =>
        path === entry ? { contents } : undefined,
      );
    },
  };
  return { library, plugin };
}

/** The names that esbuild's output imports, by package. */
function importsOf(code) {
  const imports = new Map();
  for (const [, list, id] of code.matchAll(/^import \{([^{}]*)\} from "(@tdnode\/[\w-]+)"/gm)) {
    const names = list.split(',').map((one) => one.trim().split(' ')[0]);
    imports.set(id, new Set([...(imports.get(id) ?? []), ...names]));
  }
  return imports;
}
