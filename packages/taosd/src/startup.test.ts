/** Startup failures: configuration, folders, host names, and a second server on the same data. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { silentLogger } from '@tdnode/common';
import { openFilesMax } from '@tdnode/rpc';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readConfigFile } from './config-file.ts';
import { lockDataDir } from './data-lock.ts';
import { checkFolder, checkFqdn, restConnections, warnOfLimits } from './startup-checks.ts';
import { StartupError, reasonOf, startupMessage, portError } from './startup-error.ts';
import { skipUnless } from '../test/harness.ts';

let folder = '';
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'taosd-'));
});
afterEach(() => fs.rmSync(folder, { recursive: true }));

test('-c accepts a folder or a file, which must exist', () => {
  const file = path.join(folder, 'taos.cfg');
  fs.writeFileSync(file, 'serverPort 7030\n');
  expect(readConfigFile(folder, true).config.serverPort).toBe(7030);
  expect(readConfigFile(file, true).config.configDir).toBe(folder);
  const missing = path.join(folder, 'none');
  expect(() => readConfigFile(missing, true)).toThrow(`${missing}/taos.cfg cannot be read`);
  expect(readConfigFile(missing, false).config.serverPort).toBe(6030);
});

test('only one server can lock a data folder', async (context) => {
  const hasFlock = spawnSync('flock', ['--version']).error === undefined;
  skipUnless(context, hasFlock, 'the flock program is missing');
  const lock = lockDataDir(folder);
  expect(() => lockDataDir(folder)).toThrow(`is using the data folder ${folder}`);
  lock.release();
  lockDataDir(folder).release();
  // Other users cannot open the file, so they cannot lock it.
  expect(fs.statSync(path.join(folder, 'dnode/.lock')).mode & 0o777).toBe(0o600);
});

test('a lock is stale if its process has exited or its pid was reused', async () => {
  const gone = spawnSync(process.execPath, ['-e', '']).pid;
  fs.mkdirSync(path.join(folder, 'dnode'), { recursive: true });
  for (const holder of [`${gone} 12345`, `${process.ppid} 1`, 'nonsense', '']) {
    fs.writeFileSync(path.join(folder, 'dnode/.running'), holder);
    lockDataDir(folder).release();
  }
});

test('without the flock program, the pid file of a live process holds the lock', async () => {
  const stat = fs.readFileSync(`/proc/${process.ppid}/stat`, 'latin1');
  const startTime = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19];
  fs.mkdirSync(path.join(folder, 'dnode'), { recursive: true });
  fs.writeFileSync(path.join(folder, 'dnode/.running'), `${process.ppid} ${startTime}`);
  expect(() => lockDataDir(folder)).toThrow(`process ${process.ppid}`);
});

test('the error for an unwritable folder names it and its parameter', () => {
  checkFolder('dataDir', path.join(folder, 'new/deep'));
  expect(fs.readdirSync(path.join(folder, 'new/deep'))).toEqual([]);
  fs.writeFileSync(path.join(folder, 'file'), '');
  expect(() => checkFolder('logDir', path.join(folder, 'file/x'))).toThrow(
    `${folder}/file/x (logDir) cannot be written`,
  );
});

test('a folder under /proc is refused instead of looping forever', () => {
  expect(() => checkFolder('dataDir', '/proc/tdnode/data')).toThrow('/proc/tdnode/data (dataDir)');
});

test('an fqdn must resolve', async () => {
  await checkFqdn('localhost');
  await expect(checkFqdn('no-such-host.invalid')).rejects.toThrow('no-such-host.invalid');
});

test('an fqdn is not reported as wrong if the local addresses cannot be listed', async () => {
  const forbidden = (): never => {
    throw Object.assign(new Error('Unknown system error 97'), { code: 'ERR_SYSTEM_ERROR' });
  };
  // An address reserved for documentation, which no host has.
  expect(await checkFqdn('192.0.2.1', forbidden)).toContain('cannot be listed (Unknown system');
  expect(await checkFqdn('192.0.2.1')).toContain('192.0.2.1, which is not an address of this host');
});

test('a low open file limit logs a warning and caps REST connections', () => {
  const limits = (hard: string): string =>
    `Limit  Soft Limit  Hard Limit  Units\nMax open files            256                  ${hard}                 files\n`;
  expect(openFilesMax(limits('1024'))).toBe(1024);
  expect(openFilesMax(limits('unlimited'))).toBe(Infinity);
  const { config } = readConfigFile(folder, false);
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: string, text: string) => void warnings.push(text) };
  for (const openFiles of [256, 1_048_576, Infinity]) warnOfLimits(config, logger, openFiles);
  expect(warnings).toHaveLength(1);
  expect(warnings[0]).toContain('the open file limit is 256');
  expect(warnings[0]).toContain('64 for REST clients');
  expect(restConnections(config, 1_048_576)).toBe(5000);
});

test('formats startup error messages', () => {
  const taken = Object.assign(new Error('x'), { code: 'EADDRINUSE' });
  expect(portError(6041, 'REST', taken).message).toContain('port 6041 (REST) is in use');
  const denied = Object.assign(new Error('x'), { code: 'EACCES' });
  expect(portError(80, 'REST', denied).message).toContain('permission denied');
  expect(reasonOf(Object.assign(new Error('x'), { code: 'ENOSPC' }))).toContain('disk is full');
  expect(startupMessage(new StartupError('plain'))).toBe('plain');
  expect(startupMessage(new Error('bug'))).toContain('startup.test');
});
