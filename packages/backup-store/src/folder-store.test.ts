import { readdirSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { temporaryFolder, until } from '@tdnode/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';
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
