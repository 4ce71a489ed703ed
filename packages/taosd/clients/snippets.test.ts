/** Runs the snippets of docs/connect with the real packages and checks their documented output. */
import { expect, test } from 'vitest';
import { taosd } from '../test/shared-server.ts';
import { blocksOf } from './pages.ts';
import { outputOfSnippet, runners } from './program.ts';

/** The curl page runs first, because it creates the table that the others read. */
test.each(['curl', 'node', 'python', 'java', 'prometheus'])('%s', async (page) => {
  const snippets = blocksOf(page, Object.keys(runners), taosd.port + 11);
  expect(snippets.length).toBeGreaterThan(0);
  for (const snippet of snippets) {
    expect(snippet.prints, `what this prints is not said:\n${snippet.code}`).not.toBe('');
    expect(await outputOfSnippet(snippet)).toContain(snippet.prints);
  }
});
