import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { closeAfterFile } from './leftovers.ts';

/** Creates a real folder for an in-process test. It is removed after the file's last test. */
export function temporaryFolder(name: string): string {
  const folder = mkdtempSync(path.join(tmpdir(), `tdnode-${name}-`));
  closeAfterFile(() => rm(folder, { recursive: true }));
  return folder;
}
