/** No test file is left out of CI. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { PARTS, TIERS } from '../../../../scripts/tiers.mjs';

const root = path.resolve(import.meta.dirname, '../../../..');

const listing = execFileSync('node_modules/.bin/vitest', ['list', '--filesOnly', '--json'], {
  cwd: root,
  encoding: 'utf8',
});
const listed = JSON.parse(listing) as { file: string; projectName: string }[];

/** The files that Vitest runs for these projects, each as often as it runs. */
function filesOf(projects: readonly string[]): string[] {
  return projects
    .flatMap((name) => listed.filter(({ projectName }) => projectName === name))
    .map(({ file }) => path.relative(root, file))
    .toSorted();
}

function* testsUnder(folder: string): Generator<string> {
  for (const entry of readdirSync(path.join(root, folder), { withFileTypes: true })) {
    if (entry.name === 'dist' || entry.name === 'node_modules') continue;
    const at = `${folder}/${entry.name}`;
    if (entry.isDirectory()) yield* testsUnder(at);
    else if (/\.test\.[cm]?[jt]sx?$/u.test(entry.name)) yield at;
  }
}

const all = [...testsUnder('packages'), ...testsUnder('scripts')].toSorted();

test('every test file is in some part of the full run', () => {
  const wholeParts = Object.values(PARTS).filter((part) => !('files' in part));
  const projects = new Set(wholeParts.flatMap((part) => part.projects));
  expect(filesOf([...projects])).toEqual(all);
});

test('the tiers full and clients have every test file', () => {
  expect(filesOf([...TIERS.full, ...TIERS.clients])).toEqual(all);
});

test('the run for each change leaves out only tests of real processes', () => {
  const gate = new Set(filesOf([...TIERS.quick, ...TIERS.extended]));
  const inProcess = all.filter((file) => !/^packages\/taosd\/(?:test|clients)\//u.test(file));
  expect(inProcess.filter((file) => !gate.has(file))).toEqual([]);
});

test('the workflow and the manual name every part', () => {
  const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
  const names = Object.keys(PARTS);
  expect(read('.github/workflows/ci.yml')).toContain(JSON.stringify(names));
  for (const name of names) expect(read('docs/internals/testing.md')).toContain(`| \`${name}\` |`);
});

test.each([
  [['--parts', 'slow', 'fast'], 'there is no part "fast"; choose among features, '],
  [['constructor'], 'there is no tier "constructor"; choose among quick, '],
])('%j is refused before anything runs', (words, message) => {
  const options = { cwd: root, encoding: 'utf8' } as const;
  expect(spawnSync(process.execPath, ['scripts/test.mjs', ...words], options)).toMatchObject({
    status: 2,
    stdout: '',
    stderr: expect.stringContaining(message),
  });
});
