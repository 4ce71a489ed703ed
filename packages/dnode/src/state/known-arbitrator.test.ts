import { silentLogger } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { IdentityFiles } from './identity.ts';
import { KnownArbitrator } from './known-arbitrator.ts';

test('the secret is not sent again to a verified arbitrator, even after a restart, but is to a new address', () => {
  const fs = new MemoryFileSystem();
  const start = (): KnownArbitrator =>
    new KnownArbitrator(new IdentityFiles(fs, '/data'), silentLogger, new ManualClock());
  const known = start();
  expect(known.maySendSecret('arb:6042')).toBe(true);
  known.markVerified('arb:6042');
  expect(known.maySendSecret('arb:6042')).toBe(false);
  expect(start().maySendSecret('arb:6042')).toBe(false);
  expect(start().maySendSecret('other:6042')).toBe(true);
  fs.unlink('/data/dnode/arbitrator.json');
  expect(known.maySendSecret('arb:6042')).toBe(true);
});
