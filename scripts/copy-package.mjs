// Used by install.sh: copies the package into a folder as npm would install it, but without a registry.
// The package is the `files` of package.json; its dependencies are taken from wherever npm has put them.
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '..');
const target = process.argv[2];
const manifestOf = (folder) => JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8'));
const copy = (from, to) => cpSync(from, path.join(target, to), { recursive: true });

function copyDependencies(folder) {
  const { dependencies = {}, optionalDependencies = {} } = manifestOf(folder);
  const { resolve } = createRequire(path.join(folder, 'package.json'));
  for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
    const places = resolve.paths(name).map((modules) => path.join(modules, name));
    const found = places.find((place) => existsSync(place));
    if (found === undefined && name in optionalDependencies) continue; // another platform's binary
    if (found === undefined) throw new Error(`${name} is missing: run npm install in ${root}`);
    copy(found, path.join('node_modules', name));
    copyDependencies(found);
  }
}

for (const name of ['package.json', ...manifestOf(root).files]) copy(path.join(root, name), name);
copyDependencies(root);
