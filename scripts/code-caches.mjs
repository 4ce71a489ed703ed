// Part of the build: writes V8's code cache for each bundle that TDNODE_BUNDLES names, and exits.
//
// A cache is valid only under the flags that it was written with. For the server's bundles, the build therefore has `bin/taosd` import
// this file ahead of the server, so that the script stays the only list of those flags.
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Bundles } from '../packages/common/dist/launch/bundles.js';
import { sealCodeCache } from '../packages/common/dist/launch/code-cache.js';
import { confineYoungGenerationFlag } from '../packages/common/dist/launch/launcher.js';

confineYoungGenerationFlag();
const folder = path.resolve(import.meta.dirname, '../dist');
const bundles = new Bundles(folder);
for (const name of process.env.TDNODE_BUNDLES.split(' ')) {
  setFlagsFromString('--no-lazy'); // compile every function, not only those that run at once
  const code = bundles.compile(name);
  setFlagsFromString('--lazy'); // the cache records the flags that are set when it is written
  const source = bundles.source(name);
  writeFileSync(path.join(folder, `${name}.code`), sealCodeCache(source, code.createCachedData()));
}
process.exit(0);
