/** Builds the simulation from sources with one injected bug, in memory. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'esbuild';
import { importSource } from './import-source.ts';
import { plantedChange, type Plant, type PlantedChange } from './plants.ts';
import type { runSeed } from './run-seed.ts';

const packages = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');
const entry = path.join(packages, 'sim/src/run-seed.ts');

/**
 * Returns a `runSeed` whose product code has this bug. Throws unless the text to replace occurs
 * exactly once.
 */
export async function plantedSimulation(plant: Plant): Promise<typeof runSeed> {
  const module = await importSource<{ readonly runSeed: typeof runSeed }>(entry, [
    changing(plantedChange(plant)),
  ]);
  return module.runSeed;
}

function changing({ file, from, to }: PlantedChange): Plugin {
  const changed = path.join(packages, file);
  return {
    name: 'planted bug',
    setup(bundle) {
      bundle.onLoad({ filter: /\.ts$/ }, async (one) => {
        if (one.path !== changed) return undefined;
        const parts = (await readFile(changed, 'utf8')).split(from);
        if (parts.length !== 2)
          throw new Error(
            `${file} has ${parts.length - 1} places that read "${from}": bring packages/sim/src/plants.ts in line`,
          );
        return { contents: parts.join(to), loader: 'ts' };
      });
    },
  };
}
