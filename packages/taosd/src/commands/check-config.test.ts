/** `--check-config` refuses what would not start or work, and a reload takes only a usable file. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ReloadableRemotes, silentLogger } from '@tdnode/common';
import { writeCertificate } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { checkConfig } from './check-config.ts';
import { readConfigFile, type ConfigFile } from '../config/config-file.ts';
import { reloadConfig } from '../config/config-reload.ts';

const dir = mkdtempSync(path.join(tmpdir(), 'check-config-'));
afterAll(() => rmSync(dir, { recursive: true }));
writeCertificate(`${dir}/a`);
writeCertificate(`${dir}/b`);
const S3 =
  'backupTarget s3://bucket; backupS3Endpoint http://127.0.0.1:1; backupS3AccessKey SECRET; backupS3SecretKey SECRET';

/** `;` separates lines, and `DIR` is the test's folder. */
function write(lines: string): ConfigFile {
  const text = `fqdn localhost; dataDir DIR/data; logDir DIR/log; ${lines}`;
  writeFileSync(`${dir}/taos.cfg`, text.replaceAll(';', '\n').replaceAll('DIR', dir));
  return readConfigFile(dir, true);
}

async function check(lines: string): Promise<[status: number, problems: string]> {
  const problems: string[] = [];
  const status = await checkConfig(
    write(lines),
    () => {},
    (line) => problems.push(line),
  );
  return [status, problems.join('\n')];
}

test.each([
  'keep 7',
  'quorum 2',
  'backupTarget file://DIR; backupInterval 1d',
  'role 2; backupInterval 1d',
  S3,
  'tempDir DIR/new/tmp',
  'tlsCert DIR/a.pem; tlsKey DIR/a.key; restfulTls require',
  'postgresPort 5432; postgresHost 127.0.0.1',
  'mqttBroker b mqtts://127.0.0.1 ca=DIR/b.pem cert=DIR/a.pem key=DIR/a.key',
])('%s passes, and nothing is created', async (lines) => {
  expect(await check(lines)).toEqual([0, '']);
  expect(readdirSync(dir).filter((name) => !name.includes('.'))).toEqual([]);
});

test.each([
  ['fqdn localhost:6030', 'the port belongs in serverPort'],
  ['backupTarget /SECRET', 'must be file:///folder'],
  ['backupTarget file://DIR/SECRET', 'must exist and be writable (ENOENT)'],
  ['backupTarget file://DIR/a.pem', 'ENOTDIR'],
  ['backupTarget file://DIR; backupKeyFile DIR/a.pem', 'not a key'],
  ['backupInterval 1d', 'backupInterval is set, but backupTarget is not'],
  [`${S3}; backupS3Endpoint 127.0.0.1:1`, 'must be a URL'],
  [`${S3}; backupS3Style virtual`, 'has an IP address'],
  [`${S3}; backupS3Region eu_west`, 'backupS3Region must be'],
  ['minRows 1000; maxRows 200', 'minrows 1000 is above maxrows 200'],
  ['memoryLimit 64', 'at least 256'],
  ['restfulDialect 4', 'must be auto, 2 or 3'],
  ['logDir DIR/a.pem/log', '(logDir) cannot be written'],
  ['tempDir DIR/a.pem', '(tempDir) cannot be written'],
  ['tlsCert DIR/a.pem; tlsKey DIR/b.key', 'is not the key'],
  ['restfulTls require', 'needs tlsCert'],
  ['postgresPort 5432; postgresTls require', 'needs tlsCert'],
  ['postgresPort 6041', 'is also the REST port'],
  ['pipeTarget p https://127.0.0.1 token=SECRET ca=DIR/a.key', 'pipeTarget p: the PEM file of ca='],
  ['mqttBroker b mqtts://127.0.0.1 cert=DIR/a.pem key=SECRET', 'cert= and key= cannot be loaded'],
  ['mqttBroker b mqtts://127.0.0.1 cert=DIR/a.pem key=DIR/b.key', 'MISMATCH'],
])('%s fails', async (lines, reason) => {
  const [status, problems] = await check(lines);
  expect([status, problems]).toEqual([1, expect.stringMatching(/^error: .*$/)]);
  expect(problems).toContain(reason);
  expect(problems).not.toContain('SECRET');
});

const BROKER = 'mqttBroker a mqtt://u:SECRET@127.0.0.1';

test.each([
  [BROKER, ['a'], 'no broker or target has changed'],
  [`${BROKER}:1884`, ['a'], 'reloaded: mqttBroker a changed'],
  ['mqttBroker b mqtt://127.0.0.1', ['b'], 'mqttBroker a removed, mqttBroker b added'],
  ['clusterSecret SECRET; dataDir DIR/more; mqtt 1', [], 'a restart: dataDir, clusterSecret\n'],
  ['mqttBroker b u:SECRET@127.0.0.1', ['a'], 'not reloaded'],
  ['mqttBroker b mqtts://127.0.0.1 ca=DIR/none', ['a'], 'not reloaded'],
  ['keep long', ['a'], 'not reloaded'],
  [undefined, ['a'], 'it does not exist'],
])('a reload of %s leaves the brokers %j', (lines, names, logged) => {
  const started = write(BROKER);
  const remotes = new ReloadableRemotes(started.config);
  if (lines === undefined) rmSync(`${dir}/taos.cfg`);
  else write(lines);
  let log = '';
  const note = (_: string, line: string) => void (log += `${line}\n`);
  reloadConfig(started, remotes, { ...silentLogger, info: note, warn: note, error: note });
  expect(remotes.of('mqttBroker').map(({ name }) => name)).toEqual(names);
  expect(log).toContain(logged);
  expect(log).not.toContain('SECRET');
});
