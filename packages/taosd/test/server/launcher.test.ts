/** How programs start and exit: damaged or replaced files, a slow reader of the output, and no taos.cfg. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { until, skipUnless } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { newTaosd } from '../harness.ts';

const root = path.resolve(import.meta.dirname, '../../../..');

function copyOfPackage() {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-launcher-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  chmodSync(folder, 0o755);
  execFileSync(process.execPath, [path.join(root, 'scripts/copy-package.mjs'), folder]);
  return { folder, program: path.join(folder, 'packages/taosd/bin/taosd') };
}

test.each(['taosd', 'taos'])('%s refuses a Node.js below the one in package.json', (name) => {
  const { engines } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  const needed = Number(engines.node.replace('>=', ''));
  const older = `${needed - 1}.9.0`;
  const pretend = `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${older}'})`;
  const program = path.join(root, `packages/${name}/bin/${name}.mjs`);

  const { status, stderr } = spawnSync(process.execPath, ['--import', pretend, program, '-V']);
  expect(status).toBe(1);
  expect(String(stderr)).toBe(
    `${name} needs Node.js ${needed} or later, but ${process.execPath} is ${older}\n`,
  );
});

test.each([
  ['taosd/bin/taosd', ['taosd', 'taosd-offline', 'threads/engine-thread', 'threads/merge-thread']],
  ['taos/bin/taos.mjs', ['taos', 'tarbitrator']],
])('under the flags of %s, %o use the code cache that the build wrote', (program, names) => {
  const look = `
    import { Bundles } from '${pathToFileURL(path.join(root, 'packages/common/dist/launch/bundles.js')).href}';
    for (const name of ${JSON.stringify(names)})
      console.log(name, new Bundles(process.cwd() + '/dist').compile(name).cachedDataRejected);
    process.exit(0);`;
  const env = {
    ...process.env,
    PATH: `${path.dirname(process.execPath)}:${process.env['PATH']}`,
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(look)}`,
  };
  const words = ['-c', '/dev/null'];
  const printed = execFileSync(path.join(root, 'packages', program), words, { cwd: root, env });
  expect(printed.toString().trim().split('\n')).toEqual(names.map((name) => `${name} false`));
});

test('a damaged code cache, or that of another source, is ignored', () => {
  const { folder, program } = copyOfPackage();
  const cache = path.join(folder, 'dist/taosd.code');
  const version = () => execFileSync(program, ['-V']).toString();
  const expected = version();
  const sound = readFileSync(cache);
  for (const damaged of [Buffer.from(sound).fill(0, 4096, 8192), sound.subarray(0, 9000), '']) {
    writeFileSync(cache, damaged);
    expect(version()).toBe(expected);
  }
  writeFileSync(cache, sound);
  const bundle = path.join(folder, 'dist/taosd.cjs');
  writeFileSync(bundle, readFileSync(bundle, 'latin1').replace('gitinfoI:', 'gitinfoX:'));
  expect(version()).toContain('gitinfoX:');
});

test('a server says that it has no code cache that fits', async () => {
  const { folder, program } = copyOfPackage();
  const logOfStart = async (): Promise<string> => {
    const taosd = await newTaosd({}, program);
    onTestFinished(() => taosd.dispose());
    await taosd.startOnFreePorts();
    return taosd.finalLog();
  };
  expect(await logOfStart()).not.toContain('code cache');
  writeFileSync(path.join(folder, 'dist/taosd.code'), 'of another Node.js');
  expect(await logOfStart()).toContain('the code cache does not fit');
});

test.each(['taosd', 'taos', 'taosdemo', 'taosdump', 'tarbitrator'])(
  '%s does not exit before a slow reader has its output',
  (name) => {
    const program = path.join(root, 'packages', name, 'bin', `${name}.mjs`);
    const run = (script: string) =>
      execFileSync('sh', ['-c', script, process.execPath, program], { encoding: 'utf8' });
    // The pipe is full when the program starts, and is read only after the program has tried to write.
    const full = '{ head -c 65536 /dev/zero; "$0" "$1" --help; }';
    const help = run('"$0" "$1" --help');
    expect(help).toContain(name);
    expect(run(`${full} | { sleep 1; tail -c +65537; }`)).toBe(help);
  },
);

test('a running server needs none of its files', async () => {
  const { folder, program } = copyOfPackage();
  const taosd = await newTaosd({ httpWorkers: 2 }, program);
  onTestFinished(() => taosd.dispose());
  await taosd.startOnFreePorts();
  // The HTTP worker starts after the server is ready, and loads its native addons then. New connections reach it once it serves.
  const onNewConnections = (page, init = { headers: {} }) =>
    Promise.all(
      Array.from({ length: 4 }, () =>
        fetch(taosd.rest + page, { ...init, headers: { ...init.headers, connection: 'close' } }),
      ),
    );
  await until(async () => {
    const pages = await Promise.all((await onNewConnections('/metrics')).map((one) => one.text()));
    return pages.some((page) => /^tdnode_http_worker_connections\{worker="1"\} [1-9]/m.test(page));
  });
  // Overwritten in place, as `cp` does. The native addons are mapped into memory, and can only be unlinked.
  for (const entry of readdirSync(path.join(folder, 'dist'), {
    recursive: true,
    withFileTypes: true,
  }))
    if (entry.isFile()) writeFileSync(path.join(entry.parentPath, entry.name), 'throw 1');
  rmSync(path.join(folder, 'node_modules'), { recursive: true });

  await taosd.sql('create database d');
  await taosd.sql('create table d.t (ts timestamp, v double)');
  const start = Date.now() - 1e9;
  for (let first = 0; first < 200_000; first += 20_000) {
    const rows = Array.from({ length: 20_000 }, (_, i) => `(${start + first + i},${first + i})`);
    await taosd.sql(`insert into d.t values ${rows.join('')}`);
  }
  // More than the main thread merges itself, so a merge thread has to start.
  const sorted = await taosd.sql('select count(*) from (select ts, v from d.t order by v desc)');
  expect(sorted).toMatchObject({ data: [[200_000]] });
  expect(await taosd.sql('select v from d.t order by v desc')).toMatchObject({ rows: 200_000 });
  const headers = { authorization: `Basic ${btoa('root:taosdata')}`, accept: 'text/html,*/*' };
  for (const page of ['/', '/metrics', '/-/ready'])
    expect((await fetch(taosd.rest + page, { headers })).status, page).toBe(200);
  const nothing = { method: 'POST', headers, body: new Uint8Array([0]) }; // snappy for no bytes
  for (const { status } of await onNewConnections('/api/v1/write', nothing))
    expect(status).toBe(204);
});

test('an ordinary user without a taos.cfg gets a server that prints where its data is', async (context) => {
  const isPossible = process.getuid?.() === 0 && !existsSync('/etc/taos/taos.cfg');
  skipUnless(context, isPossible, 'needs root, for a network namespace, and no /etc/taos/taos.cfg');
  const { folder, program } = copyOfPackage();
  const home = path.join(folder, 'home');
  mkdirSync(home);
  chownSync(home, 65534, 65534);
  const user = 'ip link set lo up && exec setpriv --reuid 65534 --regid 65534 --clear-groups "$0"';
  const env = { PATH: process.env['PATH'], NODE: process.execPath, HOME: home };
  const server = spawn('unshare', ['--net', 'sh', '-c', user, program], { env });
  onTestFinished(() => void server.kill('SIGKILL'));
  let output = '';
  server.stderr.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
  await until(() => expect(output).toContain('Ctrl-C'));
  const data = path.join(home, '.local/share/tdnode/data');
  expect(output).toContain(`data     ${data}\n`);
  expect(readdirSync(data)).toContain('mnode');
  const shell = [
    process.execPath,
    path.join(folder, 'packages/taos/bin/taos.mjs'),
    '-h',
    'localhost',
  ];
  const inside = ['--target', String(server.pid), '--net', ...shell, '-s', 'show dnodes'];
  expect(execFileSync('nsenter', inside).toString()).toContain('localhost:6030');
  server.kill('SIGINT');
  expect(await once(server, 'exit')).toEqual([0, null]);
});
