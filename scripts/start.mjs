#!/usr/bin/env node
// `npm start`: runs one taosd with configs/taos.cfg, data and logs under ./var, until Ctrl-C.
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { ownServerHost, parseConfig, readHostDefaults } from '@tdnode/common';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '..');
process.chdir(root);
for (const folder of ['var/data', 'var/log']) mkdirSync(folder, { recursive: true });

const file = 'configs/taos.cfg';
const { config } = parseConfig(readFileSync(file), file, readHostDefaults());
const { listenHost, serverPort, postgresPort } = config;
const address = ownServerHost(listenHost);
const host = address === '127.0.0.1' ? 'localhost' : address;
const rest = `http://${isIPv6(host) ? `[${host}]` : host}:${serverPort + 11}`;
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
  console.log(`TDnode answers SQL at ${rest}/rest/sql (${credentials}).`);
  const curl = (sql) => `  curl -u root${isNew ? ':taosdata' : ''} -d '${sql}' ${rest}/rest/sql\n`;
  console.log(`Open ${rest} for the console, or try:\n`);
  console.log(curl('show databases'));
  if (postgresPort !== 0) console.log(`  psql -h ${host} -p ${postgresPort} -U root\n`);
}
