import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { closeAfterFile, closeLeftovers } from './leftovers.ts';
import { temporaryFolder } from './temporary-folder.ts';

const WRITERS = 8;

test('a folder is removed only after the servers have closed', async () => {
  const folder = temporaryFolder('order');
  closeAfterFile(async () => {
    await sleep(10);
    await writeFile(`${folder}/last`, '');
  });
  await closeLeftovers();
  expect(existsSync(folder)).toBe(false);
});

test('a folder is removed although files are still being added', async () => {
  const folder = temporaryFolder('written');
  const addFiles = async (writer: number): Promise<never> => {
    for (let file = 0; ; file++) await writeFile(`${folder}/${writer}-${file}`, '');
  };
  const writers = Promise.allSettled(Array.from({ length: WRITERS }, (_, i) => addFiles(i)));
  await sleep(10);
  await closeLeftovers();
  expect(existsSync(folder)).toBe(false);
  for (const writer of await writers) expect(writer).toMatchObject({ reason: { code: 'ENOENT' } });
});
