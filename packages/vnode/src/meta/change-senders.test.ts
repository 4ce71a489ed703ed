/** The numbers by which a vnode recognizes a retried change. */
import { silentLogger } from '@tdnode/common';
import { encodeChanges } from '@tdnode/contracts';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { MetaStore } from './meta-store.ts';

test('a checkpoint keeps the numbers of the most recent senders', () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/meta');
  const open = () =>
    MetaStore.open(fs, '/meta', { clock: new ManualClock(), logger: silentLogger });
  const store = open();
  for (let number = 1; number <= 2000; number++) {
    const sender = number % 500 === 1 ? 0 : number;
    store.apply(number, encodeChanges([{ kind: 'once', sender, number }]));
  }
  store.save(2000);
  expect(store.rewrite()).toBe(true);
  store.close();

  const { senders } = open().meta;
  expect(senders.hasPassed({ sender: 0, number: 1501 })).toBe(true);
  expect(senders.hasPassed({ sender: 0, number: 1502 })).toBe(false);
  expect(senders.hasPassed({ sender: 2, number: 2 })).toBe(false);
});

test('a checkpoint keeps the sealed tables, which follow the senders', () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/meta');
  const open = () =>
    MetaStore.open(fs, '/meta', { clock: new ManualClock(), logger: silentLogger });
  const store = open();
  store.apply(1, encodeChanges([{ kind: 'seal', uids: [7, 9] }]));
  store.save(1);
  expect(store.rewrite()).toBe(true);
  store.close();
  expect([...open().meta.marks.sealed]).toEqual([7, 9]);
});
