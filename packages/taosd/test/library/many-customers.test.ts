/** The guide docs/start/many-customers.md, run as one program with the built package. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { startTaosd } from '../harness.ts';
import { ROOT, outputOf, programOf } from './examples.ts';

test('the examples pass strict tsc, and print what their comments say', async () => {
  const taosd = await startTaosd({ newUserPrivilege: [] });
  const cwd = mkdtempSync(path.join(tmpdir(), 'tdnode-guide-'));
  onTestFinished(async () => {
    await taosd.dispose();
    rmSync(cwd, { recursive: true });
  });
  mkdirSync(path.join(cwd, 'node_modules'));
  symlinkSync(ROOT, path.join(cwd, 'node_modules/tdnode'));
  const program = programOf('docs/start/many-customers.md');
  writeFileSync(path.join(cwd, 'guide.mts'), program.replace('http://localhost:6041', taosd.rest));
  const run = (file: string, ...words: string[]) => promisify(execFile)(file, words, { cwd });
  const options = ['--strict', '--module', 'nodenext', '--target', 'es2022'];
  await run(path.join(ROOT, 'node_modules/.bin/tsc'), ...options, 'guide.mts');
  expect(await run(process.execPath, 'guide.mjs')).toEqual({
    stdout: outputOf(program),
    stderr: '',
  });
});
