import { ErrorCode, TaosError, silentLogger, systemClock } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { Sdb } from '../sdb/sdb.ts';
import { AdmissionController } from './admission.ts';

test('a joining dnode gets the reason why the secret could not be delivered', async () => {
  const dnode = { id: 2, endPoint: 'h2:6030', created: systemClock.now() };
  const detail = 'h2:6030 does not use TLS, but this dnode does';
  const admission = new AdmissionController({
    sdb: { state: { clusterId: 'c', dnodes: new Map([[2, dnode]]) } } as unknown as Sdb,
    clock: systemClock,
    logger: silentLogger,
    liveness: { isOnline: () => false },
    courier: {
      isDefault: false,
      sendSecretToDnode: () =>
        Promise.reject(new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail })),
      renew: async () => undefined,
    },
  });
  const requestJoin = (): string =>
    admission.handleJoinRequest({ endPoint: 'h2:6030', clusterId: '' }).detail;
  expect(requestJoin()).toContain('is being contacted');
  await new Promise((resolve) => setImmediate(resolve));
  expect(requestJoin()).toContain(detail);
});
