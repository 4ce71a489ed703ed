/**
 * The package as users install it, outside the checkout: the tarball of `npm pack` locally and with -g, and in the full run also
 * from a git URL. Needs git and the npm registry.
 */
import { execFile } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { isFull, skipUnless } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { newTaosd } from '../harness.ts';
import { outputOf, programOf } from '../library/examples.ts';
import { waitForLog } from '../logs.ts';
import { taosd as shared } from '../shared-server.ts';

const root = path.resolve(import.meta.dirname, '../../../..');
const { version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
const dir = mkdtempSync(path.join(tmpdir(), 'tdnode-package-'));
const repository = path.join(dir, 'repository');
const tarball = path.join(dir, `tdnode-${version}.tgz`);
const fromGit = path.join(dir, 'from-git');
const global = path.join(dir, 'global');
const isRepository = existsSync(path.join(root, '.git'));
let commit: string;

/** Without the variables by which `npm test` would tell a nested npm about this checkout. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^npm_(?!config_registry)/u.test(name)),
);

async function run(cwd: string, program: string, ...words: string[]): Promise<string> {
  return (await promisify(execFile)(program, words, { cwd, env, maxBuffer: 1 << 26 })).stdout;
}

function tsc(project: string, words: string): Promise<string> {
  const program = path.join(root, 'node_modules/.bin/tsc');
  return run(project, program, ...`--strict --module nodenext ${words}`.split(' '));
}

async function installInto(project: string, source: string) {
  mkdirSync(project);
  writeFileSync(path.join(project, 'package.json'), '{}');
  await run(project, 'npm', 'install', '--no-audit', source);
}

beforeAll(async () => {
  if (!isRepository) return;
  // A repository of the files as they are now, committed or not.
  const files = await run(root, 'git', 'ls-files', '-z', '-co', '--exclude-standard');
  for (const file of files.split('\0').filter((one) => one && existsSync(path.join(root, one))))
    cpSync(path.join(root, file), path.join(repository, file));
  const git = (...words: string[]) => run(repository, 'git', ...words);
  await git('init', '-q');
  await git('add', '.');
  await git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-qm', 'test');
  commit = (await git('rev-parse', 'HEAD')).slice(0, 8);
  if (isFull) await installInto(fromGit, `git+file://${repository}`);
  // `npm pack` builds with this checkout's tools and compiled packages. image.test.ts has a build from nothing.
  const compiled = readdirSync(path.join(root, 'packages'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `packages/${name}/dist`);
  await run(root, 'cp', '-a', '--parents', 'node_modules', ...compiled, repository);
  await run(repository, 'npm', 'pack', '--pack-destination', dir);
  await run(dir, 'npm', 'install', '--no-audit', '-g', '--prefix', global, tarball);
  await installInto(path.join(dir, 'from-tarball'), tarball);
});
beforeEach((context) => {
  skipUnless(context, isRepository, 'git lists the files to pack, and there is no .git');
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test.each([
  ...(isFull
    ? [
        ['a git URL', 'from-git/node_modules/.bin'],
        ['the tarball', 'from-tarball/node_modules/.bin'],
      ]
    : []),
  ['the tarball, with -g', 'global/bin'],
])('installed from %s, all programs work', async (_, folder) => {
  const bin = (name: string) => path.join(dir, folder, name);
  const cwd = mkdtempSync(path.join(dir, 'work-'));
  const release = `TDnode ${version} (commit ${commit})`;
  expect(await run(cwd, bin('taosd'), '-V')).toContain(release);
  expect(await run(cwd, bin('tarbitrator'), '--help')).toContain('tarbitrator');

  const taosd = await newTaosd({ httpWorkers: 2 }, bin('taosd'));
  onTestFinished(() => taosd.dispose());
  await taosd.startOnFreePorts();
  await waitForLog(taosd, release);
  expect(readFileSync(`/proc/${taosd.pid}/cmdline`, 'utf8')).toContain('--v8-pool-size=');
  expect(readFileSync(`/proc/${taosd.pid}/environ`, 'utf8')).toContain('MALLOC_TRIM_THRESHOLD_=');
  const get = async (page: string) => {
    const headers = { authorization: `Basic ${btoa('root:taosdata')}`, accept: 'text/html,*/*' };
    return (await fetch(taosd.rest + page, { headers })).text();
  };
  expect(await get('/')).toContain('<script');
  expect(await get('/manual/query/pivot')).toContain(`<title>Pivot · TDnode ${version}</title>`);
  expect(await get('/metrics')).toContain(
    `tdnode_build_info{release="${version}",commit="${commit}"} 1`,
  );
  expect((await taosd.sql('select server_version()')).data).toEqual([['2.1.2.0']]);

  const tool = (name: string, ...words: string[]) =>
    run(cwd, bin(name), '-h', 'localhost', '-P', String(taosd.port), ...words);
  await run(
    cwd,
    bin('taosdemo'),
    '-h',
    'localhost',
    '-p',
    String(taosd.port),
    ...'-d d -t 10 -n 1000 -y'.split(' '),
  );
  expect(await tool('taos', '-s', 'help pivot')).toContain('/manual/query/pivot\n');
  await tool('taosdump', '-o', 'dump', '-D', 'd');
  await tool('taos', '-s', 'drop database d');
  await tool('taosdump', '-i', 'dump');
  expect(await tool('taos', '-s', 'select * from d.meters')).toContain('10000 row(s)');
});

test.each(isFull ? ['from-tarball', 'from-git'] : ['from-tarball'])(
  "%s: the README's example passes strict tsc, runs and exits",
  async (folder) => {
    const project = path.join(dir, folder);
    const example = programOf('README.md');
    expect(example.trim().split('\n')).toHaveLength(10);
    writeFileSync(path.join(project, 'example.mts'), example);
    await tsc(project, '--target es2022 example.mts');
    expect(await run(project, process.execPath, 'example.mjs')).toBe(
      "[ { location: 'Beijing', current: 10.3 } ]\n",
    );

    // The types are not `any`, and need neither the DOM's nor those of Node.js.
    writeFileSync(
      path.join(project, 'wrong.mts'),
      "import { connect } from 'tdnode';\n// @ts-expect-error\nconnect(6041);",
    );
    await tsc(project, '--lib es2020 --noEmit wrong.mts');
    const required = await run(
      project,
      process.execPath,
      '-p',
      "Object.keys(require('tdnode')).join()",
    );
    expect(required).toBe('TdnodeError,connect,quoteName,start\n');
  },
);

test("the manual's Node.js examples pass strict tsc, and print what their comments say", async () => {
  const project = path.join(dir, 'from-tarball');
  const program = programOf('docs/connect/node.md').replace('http://localhost:6041', shared.rest);
  writeFileSync(path.join(project, 'manual.mts'), program);
  await tsc(project, '--target es2022 manual.mts');
  expect(await run(project, process.execPath, 'manual.mjs')).toBe(outputOf(program));
});

test('install.sh installs the files of the package, from the package itself', async () => {
  const installed = path.join(global, 'lib/node_modules/tdnode');
  await run(
    dir,
    path.join(installed, 'scripts/install.sh'),
    '-y',
    '--destdir',
    path.join(dir, 'host'),
  );
  const host = path.join(dir, 'host/usr/local/taos');
  expect(await run(dir, 'diff', '-r', path.join(installed, 'dist'), path.join(host, 'dist'))).toBe(
    '',
  );
  expect(await run(dir, path.join(host, 'bin/taosd'), '-V')).toContain(commit);
});
