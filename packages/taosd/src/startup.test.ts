/** Startup failures: configuration, folders, host names and limits. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { silentLogger } from '@tdnode/common';
import { openFilesMax } from '@tdnode/rpc';
import { restConnections, StartupError, reasonOf, startupMessage, portError } from '@tdnode/server';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readConfigFile } from './config/config-file.ts';
import { checkFolder, checkFqdn, warnOfLimits } from './host/startup-checks.ts';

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
