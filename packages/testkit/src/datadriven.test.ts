import { expect, test } from 'vitest';
import { runScript } from './datadriven.ts';

const script = `# sums
add 1 2
----
3

add 1 base=10
----
12

join
a
b
----
a+b
`;

function run({
  name,
  words,
  options,
  input,
}: {
  name: string;
  words: readonly string[];
  options: ReadonlyMap<string, string>;
  input: string;
}): string {
  if (name === 'join') return input.split('\n').join('+');
  const base = Number(options.get('base') ?? 0);
  return String(words.reduce((sum, word) => sum + Number(word), base));
}

test('running a script changes only the outputs that differ', async () => {
  const rewritten = await runScript(script, run);
  expect(rewritten).toBe(script.replace('\n12\n', '\n11\n'));
  expect(await runScript(rewritten, run)).toBe(rewritten);
});
