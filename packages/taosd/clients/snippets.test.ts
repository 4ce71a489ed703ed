/** Runs the snippets of docs/connect with the real packages and checks their documented output. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { taosd } from '../test/shared-server.ts';
import { blocksOf, type Snippet } from './pages.ts';
import { folder, outputOf } from './program.ts';

/** File name and command, by language. */
const runners: Readonly<Record<string, readonly [file: string, program: string]>> = {
  sh: ['snippet.sh', 'sh'],
  js: ['snippet.mjs', process.execPath],
  python: ['snippet.py', 'python3'],
  java: ['Ask.java', 'java'],
};

function run({ language, code }: Snippet): Promise<string> {
  const [name, command] = runners[language]!;
  const file = path.join(folder('snippet'), name);
  writeFileSync(file, code);
  return outputOf(command, [file]);
}

/** The curl page runs first, because it creates the table that the others read. */
test.each(['curl', 'node', 'python', 'java', 'prometheus'])('%s', async (page) => {
  const snippets = blocksOf(page, Object.keys(runners), taosd.port + 11);
  expect(snippets.length).toBeGreaterThan(0);
  for (const snippet of snippets) {
    expect(snippet.prints, `what this prints is not said:\n${snippet.code}`).not.toBe('');
    expect(await run(snippet)).toContain(snippet.prints);
  }
});
