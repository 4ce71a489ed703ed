/** Runs the SQL scripts in testdata/*.txt. docs/internals/testing.md describes their commands. */
import { readFileSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { SqlScript } from '@tdnode/testcluster';
import { runScript } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const folder = fileURLToPath(new URL('../testdata/', import.meta.url));
const names = readdirSync(folder).filter((name) => name.endsWith('.txt'));

test.each(names)('%s', async (name) => {
  const script = await SqlScript.open();
  onTestFinished(() => script.close());
  const file = folder + name;
  const actual = await runScript(readFileSync(file, 'utf8'), (command) => script.run(command));
  // Neither can become an expected result, not even through `-u`.
  expect(script.faults).toEqual([]);
  await expect(actual).toMatchFileSnapshot(file);
});
