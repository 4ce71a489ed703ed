/** Runs the scenarios in testdata/*.txt. `vitest -u` rewrites their expected output. */
import { readFileSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { runScript } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { scriptRunner } from '../../test/script.ts';

const folder = fileURLToPath(new URL('../../testdata/', import.meta.url));
const names = readdirSync(folder).filter((name) => name.endsWith('.txt'));

test.each(names)('%s', async (name) => {
  const file = folder + name;
  const actual = await runScript(readFileSync(file, 'utf8'), scriptRunner());
  await expect(actual).toMatchFileSnapshot(file);
});
