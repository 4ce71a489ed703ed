import { closeSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { temporaryFolder } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { MANUAL_FILE, openManual, readManual } from './manual-file.ts';

test('an open manual stays that of its release when an upgrade replaces the file', async () => {
  const folder = temporaryFolder('manual');
  const file = path.join(folder, MANUAL_FILE);
  expect(openManual(folder)).toBeUndefined();

  const old = [{ path: '/manual', type: 'text/html', gzip: 'old' }];
  writeFileSync(file, JSON.stringify(old));
  const descriptor = openManual(folder)!;
  onTestFinished(() => closeSync(descriptor));
  rmSync(file);
  writeFileSync(file, '[]');
  expect(await Promise.all([readManual(descriptor), readManual(descriptor)])).toEqual([old, old]);
});
