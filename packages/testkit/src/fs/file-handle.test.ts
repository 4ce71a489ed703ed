/** The contract of a file handle, checked for the real and the simulated implementations. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeFileSystem, type FileHandle, type FileSystem } from '@tdnode/common';
import { afterAll, describe, expect, test } from 'vitest';
import { MemoryFileSystem } from './memory-file-system.ts';

const folder = mkdtempSync(join(tmpdir(), 'file-handle-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const memory = new MemoryFileSystem();
const systems: readonly (readonly [string, FileSystem, string])[] = [
  ['node', nodeFileSystem, folder],
  ['memory', memory, ''],
];

const uses: readonly (readonly [string, (handle: FileHandle) => unknown])[] = [
  ['write', (handle) => handle.write(new Uint8Array(1), 0)],
  ['writev', (handle) => handle.writev([new Uint8Array(1)], 0)],
  ['read', (handle) => handle.read(new Uint8Array(1), 0)],
  ['size', (handle) => handle.size()],
  ['truncate', (handle) => handle.truncate(0)],
  ['sync', (handle) => handle.sync()],
];

describe.each(systems)('%s', (_, fs, dir) => {
  test('a closed handle rejects every use and does not touch a file that reuses its descriptor', () => {
    const closed = fs.open(`${dir}/closed`, 'create');
    closed.close();
    const next = fs.open(`${dir}/next`, 'create');
    next.write(new Uint8Array([7]), 0);
    for (const [name, use] of uses)
      expect(() => use(closed), name).toThrow(expect.objectContaining({ code: 'EBADF' }));
    closed.close();
    expect(next.size()).toBe(1);
    next.close();
    expect(fs.readFile(`${dir}/next`)).toEqual(new Uint8Array([7]));
  });
});

test('a background sync is rejected on a closed handle, and does not call back if the handle is closed meanwhile', async () => {
  const handle = nodeFileSystem.open(`${folder}/later`, 'create');
  handle.write(new Uint8Array(10), 0);
  expect(await new Promise((done) => handle.syncLater!(done))).toBeUndefined();
  let answers = 0;
  handle.syncLater!(() => answers++);
  handle.close();
  expect(() => handle.syncLater!(() => answers++)).toThrow('is used after it was closed');
  const other = nodeFileSystem.open(`${folder}/later`, 'write');
  await new Promise((done) => other.syncLater!(done));
  await new Promise((done) => other.syncLater!(done));
  other.close();
  expect(answers).toBe(0);
});
