#!/usr/bin/env node
// Part of `npm run build`: assembles packages/kernels/src/kernels.wat into a module that the package imports and bundles include.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import loadWabt from 'wabt';

const root = path.resolve(import.meta.dirname, '../packages/kernels');
const source = path.join(root, 'src/kernels.wat');

const parsed = (await loadWabt()).parseWat(source, readFileSync(source, 'utf8'));
parsed.validate();
// The names show in profiles.
const { buffer } = parsed.toBinary({ write_debug_names: true });
const files = {
  'wasm.js': `export const WASM_BASE64 = '${Buffer.from(buffer).toString('base64')}';\n`,
  'wasm.d.ts': '/** The assembled module. */\nexport declare const WASM_BASE64: string;\n',
};

mkdirSync(path.join(root, 'build'), { recursive: true });
for (const [name, text] of Object.entries(files)) {
  const file = path.join(root, 'build', name);
  // An unchanged file keeps its time, so that tsc has nothing to rebuild.
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text);
}
