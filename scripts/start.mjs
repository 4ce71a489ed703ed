#!/usr/bin/env node
// `npm start`: runs one taosd with configs/taos.cfg, data and logs under ./var, until Ctrl-C.
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '..');
process.chdir(root);
for (const folder of ['var/data', 'var/log']) mkdirSync(folder, { recursive: true });

const config = readFileSync('configs/taos.cfg', 'utf8');
const port = /^\s*serverPort\W+(\d+)/im.exec(config)?.[1] ?? '6030';
const postgresPort = /^postgresPort +([1-9]\d*)/im.exec(config)?.[1];
const rest = `http://localhost:${Number(port) + 11}`;
const responds = (path) =>
  fetch(rest + path, { signal: AbortSignal.timeout(2000) }).then(
    (answer) => answer.ok || path === '/',
    () => false,
  );
if (await responds('/')) {
  console.error(
    `another server answers at ${rest}: stop it, or set serverPort and postgresPort in configs/taos.cfg`,
  );
  process.exit(1);
}
const taosd = spawn('packages/taosd/bin/taosd', ['-c', 'configs'], {
  stdio: 'inherit',
  env: { ...process.env, NODE: process.execPath },
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => taosd.kill(signal));
process.on('SIGHUP', () => taosd.kill('SIGTERM')); // the terminal is gone; taosd would only reload
taosd.on('exit', (code) => process.exit(code ?? 1));

while (taosd.exitCode === null && !(await responds('/-/ready')))
  await new Promise((resolve) => setTimeout(resolve, 50));
if (taosd.exitCode === null) {
  const isNew = await responds('/rest/login/root/taosdata');
  const credentials = isNew ? 'user root, password taosdata' : 'user root, with your password';
  console.log(`TDnode answers SQL at ${rest}/rest/sql (${credentials}). Try:\n`);
  console.log(`  curl -u root${isNew ? ':taosdata' : ''} -d 'show databases' ${rest}/rest/sql\n`);
  if (postgresPort !== undefined) console.log(`  psql -h localhost -p ${postgresPort} -U root\n`);
}
