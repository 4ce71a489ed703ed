#!/usr/bin/env node
// Generates the reference pages from tables in the code: run `node scripts/gen-docs.mjs` after a
// build. A unit test fails if a page is out of date.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { configPage, errorsPage, withDbOptions } from '@tdnode/common';
import { symbolsInSources } from '../packages/common/dist/reference/source-symbols.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const folder = path.join(root, 'docs/reference');
const symbols = symbolsInSources(path.join(root, 'packages'));
mkdirSync(folder, { recursive: true });
writeFileSync(path.join(folder, 'config.md'), configPage());
writeFileSync(path.join(folder, 'errors.md'), errorsPage(symbols));
const optionsPage = path.join(folder, 'database-options.md');
writeFileSync(optionsPage, withDbOptions(readFileSync(optionsPage, 'utf8')));
