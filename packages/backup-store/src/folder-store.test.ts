import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import fs from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { temporaryFolder, until } from '@tdnode/testkit';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { FolderStore } from './folder-store.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

test('a write whose bytes never arrive does not end the process', async () => {
  const onUncaught = vi.fn();
  process.on('uncaughtException', onUncaught);
  onTestFinished(() => void process.off('uncaughtException', onUncaught));
  const folder = temporaryFolder();
  const stalled = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => {}) }) };

  void new FolderStore(folder).put('x', 1, stalled);
  await until(() => expect(readdirSync(folder)).toHaveLength(1));
  for (let round = 0; round < 5; round++) {
    await nextTurn();
    collectGarbage();
  }
  await nextTurn();
  expect(onUncaught).not.toHaveBeenCalled();
});

describe('a folder that goes away during a call', () => {
  const signal = new AbortController().signal;
  const put = (store: FolderStore, key: string) => store.put(key, 1, [Uint8Array.of(1)]);

  /** The store has the object `a/x`, and loses its folder just before the next such call. */
  async function leavingBefore(call: 'mkdir' | 'open' | 'readdir' | 'stat') {
    const root = `${temporaryFolder()}/target`;
    mkdirSync(root);
    const store = new FolderStore(root);
    await put(store, 'a/x');
    const original = fs[call];
    const spy = vi.spyOn(fs, call).mockImplementationOnce((...words) => {
      renameSync(root, `${root}.away`);
      return original(...words);
    });
    onTestFinished(() => spy.mockRestore());
    return { root, store };
  }

  test('is not created again', async () => {
    const { root, store } = await leavingBefore('mkdir');
    await expect(put(store, 'b/x')).rejects.toMatchObject({ name: 'TaosError' });
    expect(existsSync(root)).toBe(false);
  });

  test.each([
    ['readdir', (store: FolderStore) => store.list('a/')],
    ['stat', (store: FolderStore) => store.list('a/')],
    ['open', (store: FolderStore) => store.get('a/x', signal)],
  ] as const)('does not seem to lack its objects at %s', async (call, read) => {
    const { store } = await leavingBefore(call);
    await expect(read(store)).rejects.toMatchObject({
      detail: expect.stringContaining('its folder does not exist'),
    });
  });
});

test('writes may create the same folder side by side', async () => {
  const store = new FolderStore(temporaryFolder());
  await Promise.all(['a/b/x', 'a/b/y'].map((key) => store.put(key, 1, [Uint8Array.of(1)])));
  expect(await store.list('a/')).toHaveLength(2);
});
