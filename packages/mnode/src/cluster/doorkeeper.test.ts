import { ErrorCode, TaosError, silentLogger, systemClock } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { Sdb } from '../sdb/sdb.ts';
import { Doorkeeper } from './doorkeeper.ts';

test('a joining dnode gets the reason why the secret could not be delivered', async () => {
  const dnode = { id: 2, endPoint: 'h2:6030', created: systemClock.now() };
  const detail = 'h2:6030 does not use TLS, but this dnode does';
  const doorkeeper = new Doorkeeper({
    sdb: { state: { clusterId: 'c', dnodes: new Map([[2, dnode]]) } } as unknown as Sdb,
    clock: systemClock,
    logger: silentLogger,
    liveness: { isOnline: () => false },
    courier: {
      isPublic: false,
      entrust: () =>
        Promise.reject(new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail })),
      renew: async () => undefined,
    },
  });
  const knock = (): string => doorkeeper.knock({ endPoint: 'h2:6030', clusterId: '' }).detail;
  expect(knock()).toContain('is being contacted');
  await new Promise((resolve) => setImmediate(resolve));
  expect(knock()).toContain(detail);
});
