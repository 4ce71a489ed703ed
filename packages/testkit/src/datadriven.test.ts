import { expect, test } from 'vitest';
import { rewriteScript, runScript } from './datadriven.ts';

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

test('a script reports the outputs that differ', () => {
  const different = runScript(script, run);
  expect(different.map(({ command, actual }) => [command.line, actual])).toEqual([[6, '11']]);
});

test('rewriting changes only the expected outputs', () => {
  const rewritten = rewriteScript(script, run);
  expect(rewritten).toBe(script.replace('\n12\n', '\n11\n'));
  expect(runScript(rewritten, run)).toEqual([]);
});
