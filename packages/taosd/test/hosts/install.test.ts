/** scripts/install.sh and scripts/remove.sh among files that are not theirs, under a temporary root. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

const SCRIPTS = path.resolve(import.meta.dirname, '../../../../scripts');
const HOME = 'usr/local/taos';
const CONFIG = 'etc/taos/taos.cfg';
const TDENGINE_DNODES = '{"dnodeInfos": [{"dnodeId": 1, "dnodeFqdn": "h", "dnodePort": 6030}]}';
const FOREIGN = {
  [`${HOME}/data/vnode/vnode2/rows`]: 'rows',
  [`${HOME}/driver/libtaos.so`]: 'library',
  [`${HOME}/bin/my backup.sh`]: 'script',
  [`${HOME}/packages/old.tgz`]: 'archive',
  [`${HOME}.old/notes`]: 'notes',
  [`${HOME}.new/notes`]: 'notes',
  [CONFIG]: 'firstEp one\nfqdn two\n',
};

const CLIENT_CONFIG = 'etc/taos/client.cfg';

type Files = Record<string, string>;

let root = '';
beforeEach(() => void (root = fs.mkdtempSync(path.join(tmpdir(), 'tdnode-install-'))));
afterEach(() => fs.rmSync(root, { recursive: true }));

const at = (file: string): string => path.join(root, file);
const entries = (): string[] => fs.readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();

function put(files: Files): void {
  for (const [file, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(at(file)), { recursive: true });
    fs.writeFileSync(at(file), text);
  }
}

/** client.cfg stays with the taos.cfg that it was made from. */
function expectOnly(files: Files): void {
  const found = entries()
    .filter((file) => !fs.lstatSync(at(file)).isDirectory())
    .filter((file) => file !== CLIENT_CONFIG || !(CONFIG in files));
  expect(found).toEqual(Object.keys(files).sort());
  for (const file of found) expect(fs.readFileSync(at(file), 'utf8'), file).toBe(files[file]);
}

function run(script: string, ...words: string[]) {
  return spawnSync(path.resolve(SCRIPTS, script), ['--destdir', root, '-y', ...words], {
    encoding: 'utf8',
  });
}

function succeed(script: string, ...words: string[]): void {
  const { status, stderr } = run(script, ...words);
  expect(status, stderr).toBe(0);
}

test('an installation, an upgrade and a removal keep all other files', () => {
  put(FOREIGN);
  succeed('install.sh', '--first-ep', 'one', '--fqdn', 'two');
  const added = { [`${HOME}/dist/notes`]: 'notes' };
  put({ ...added, [`${HOME}/dist/former/module.js`]: '' });
  fs.appendFileSync(at(`${HOME}/installed-files`), 'dist/former/module.js\n');
  succeed('install.sh');
  expect(fs.existsSync(at(`${HOME}/dist/former`))).toBe(false);
  succeed(at('usr/bin/rmtaos'));
  expectOnly({ ...FOREIGN, ...added });
});

test.each([[['install.sh', 'remove.sh']], [['remove.sh']]])(
  '%j find the files of a release that wrote no list',
  (scripts) => {
    put({ ...FOREIGN, [`${HOME}/package.json`]: '{ "name": "tdnode" }' });
    for (const file of ['bin/taosd', 'bin/remove.sh', 'dist/taosd.js', 'packages/wal/dist/log.js'])
      put({ [`${HOME}/${file}`]: 'old' });
    for (const script of scripts) succeed(script);
    expectOnly(FOREIGN);
  },
);

test.each([false, true])(
  'taos.cfg is private, and clients get a copy without secrets; kept: %s',
  (isKept) => {
    if (isKept)
      put({
        [CONFIG]:
          'firstEp one\nmqttBroker plant mqtt://a:hidden@b\nclusterSecret hidden-hidden-hidden\n',
      });
    if (isKept) fs.chmodSync(at(CONFIG), 0o644);
    succeed('install.sh', '--first-ep', 'one');
    const modes = [CONFIG, CLIENT_CONFIG].map((file) => fs.statSync(at(file)).mode & 0o777);
    expect(modes).toEqual([0o640, 0o644]);
    const text = fs.readFileSync(at(CLIENT_CONFIG), 'utf8');
    expect(text).toMatch(/^firstEp @one/mu);
    expect(text).not.toContain('hidden');
  },
);

test('the links of a global npm package are replaced, and a purge leaves nothing else', () => {
  const npmFiles = { 'usr/lib/node_modules/tdnode/taosd': '' };
  put(npmFiles);
  fs.mkdirSync(at('usr/bin'));
  fs.symlinkSync('../lib/node_modules/tdnode/taosd', at('usr/bin/taosd'));
  succeed('install.sh');
  succeed('remove.sh', '--purge');
  expectOnly(npmFiles);
  expect(fs.existsSync(at(HOME))).toBe(false);
});

test.each<[string, string, Files]>([
  ['install.sh', 'taos/bin/taosd is in the way', { [`${HOME}/bin/taosd`]: 'ELF' }],
  ['install.sh', 'taos/scripts is in the way', { [`${HOME}/scripts`]: '' }],
  ['install.sh', 'usr/bin/taos is in the way', { 'usr/bin/taos': 'ELF' }],
  ['install.sh', 'var/log/taos is in the way', { 'var/log/taos': '' }],
  ['install.sh', "lib/taos holds TDengine's data", { 'var/lib/taos/dnode/dnode.json': '{}' }],
  [
    'install.sh',
    "disk holds TDengine's data",
    { [CONFIG]: 'dataDir /disk 0 1\n', 'disk/dnode/dnodeEps.json': TDENGINE_DNODES },
  ],
  ['install.sh --first-ep other', "does not have 'firstEp other:6030'", FOREIGN],
  ['install.sh --fqdn other', "does not have 'fqdn other'", FOREIGN],
  ['install.sh --fqdn a|b', 'is not a host name', {}],
  ['remove.sh --purge', "bin/taosd is not TDnode's", { ...FOREIGN, [`${HOME}/bin/taosd`]: 'ELF' }],
  [
    'remove.sh --purge',
    "holds TDengine's data",
    { 'var/lib/taos/dnode/dnodeEps.json': TDENGINE_DNODES },
  ],
])('%s changes nothing: %s', (line, message, files) => {
  put(files);
  const before = entries();
  const [script, ...words] = line.split(' ');
  expect(run(script!, ...words)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(message),
  });
  expect(entries()).toEqual(before);
  expectOnly(files);
});
