/**
 * Notification of systemd, tested with a fake `systemd-notify` on the PATH that records its
 * arguments.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { notifyServiceManager } from './service-manager.ts';

let folder: string;
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'notify-'));
});
afterEach(() => {
  fs.rmSync(folder, { recursive: true });
});

function plant(script: string): void {
  const file = path.join(folder, 'systemd-notify');
  fs.writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

const environment = (): NodeJS.ProcessEnv => ({
  PATH: `${folder}:/usr/bin:/bin`,
  NOTIFY_SOCKET: '/run/none',
  CALLS: path.join(folder, 'calls'),
});

test('sends the state and this pid to the socket that systemd named', async () => {
  plant('echo "$@" "$NOTIFY_SOCKET" >> "$CALLS"');
  await notifyServiceManager('READY=1', environment());
  const calls = fs.readFileSync(path.join(folder, 'calls'), 'utf8');
  expect(calls).toBe(`--pid=${process.pid} READY=1 /run/none\n`);
});

test('does nothing without a service manager', async () => {
  plant('exit 1');
  await expect(notifyServiceManager('READY=1', { PATH: folder })).resolves.toBeUndefined();
});

test('rejects if the state cannot be sent', async () => {
  plant('exit 1');
  await expect(notifyServiceManager('STOPPING=1', environment())).rejects.toThrow('systemd-notify');
});
