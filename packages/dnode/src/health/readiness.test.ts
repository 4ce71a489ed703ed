import { expect, test } from 'vitest';
import { checkReadiness } from './readiness.ts';

const alive = async (): Promise<void> => undefined;
const silent = (): Promise<void> => new Promise(() => undefined);

test('resolves when all components respond', async () => {
  await checkReadiness([{ name: 'mnode', probe: alive }]);
});

test('a timeout names only the components that did not respond', async () => {
  const parts = [
    { name: 'engine 0', probe: alive },
    { name: 'engine 1', probe: silent },
  ];
  await expect(checkReadiness(parts, 1)).rejects.toThrow('no answer from engine 1');
});

test('rejects with the error of a failing component', async () => {
  const probe = async (): Promise<void> => {
    throw new Error('port 6040 is not open');
  };
  const parts = [
    { name: 'replication', probe },
    { name: 'mnode', probe: silent },
  ];
  await expect(checkReadiness(parts)).rejects.toThrow('port 6040 is not open');
});
