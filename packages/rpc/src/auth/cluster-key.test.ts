import { useRealHashes } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { deriveClusterKeys } from './cluster-key.ts';

useRealHashes();

test('equal secrets give equal keys, which differ per protocol', () => {
  const keys = deriveClusterKeys('tdnode');
  expect(deriveClusterKeys('tdnode')).toEqual(keys);
  expect(keys.rpc).not.toEqual(keys.transport);
  expect(deriveClusterKeys('tdnodf').rpc).not.toEqual(keys.rpc);
  // The derivation must never change: dnodes of two versions communicate during an upgrade.
  expect(Buffer.from(keys.rpc).toString('hex')).toBe(
    '32b8ac1c07b1463e9d3b3fd9d9e9efb8276d00aa6eabeba4608d1de90666865b',
  );
});
