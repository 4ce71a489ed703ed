import { expect, test } from 'vitest';
import { askParts } from './readiness.ts';

const alive = async (): Promise<void> => undefined;
const silent = (): Promise<void> => new Promise(() => undefined);

test('resolves when all components respond', async () => {
  await askParts([{ name: 'mnode', ask: alive }]);
});

test('a timeout names only the components that did not respond', async () => {
  const parts = [
    { name: 'engine 0', ask: alive },
    { name: 'engine 1', ask: silent },
  ];
  await expect(askParts(parts, 1)).rejects.toThrow('no answer from engine 1');
});

test('rejects with the error of a failing component', async () => {
  const ask = async (): Promise<void> => {
    throw new Error('port 6040 is not open');
  };
  const parts = [
    { name: 'replication', ask },
    { name: 'mnode', ask: silent },
  ];
  await expect(askParts(parts)).rejects.toThrow('port 6040 is not open');
});
