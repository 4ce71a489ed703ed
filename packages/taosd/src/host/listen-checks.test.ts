import { parseConfig, readHostDefaults } from '@tdnode/common';
import { expect, test } from 'vitest';
import { checkListenHost } from './listen-checks.ts';

test.each(['', '0.0.0.0', 'localhost', '127.0.0.1'])(
  'localhost reaches listenHost %j',
  async (listenHost) => {
    expect(await checkListenHost({ listenHost, fqdn: 'localhost' })).toBeUndefined();
  },
);

test.each([
  ['localhost', '127.0.1.1'],
  ['0.0.0.0', '::1'],
])('listenHost %s is not reached at %s', async (listenHost, fqdn) => {
  expect(await checkListenHost({ listenHost, fqdn })).toContain(`resolves to ${fqdn}`);
});

test('an address that this host does not have stops the start', async () => {
  const checking = checkListenHost({ listenHost: '203.0.113.77', fqdn: 'localhost' });
  await expect(checking).rejects.toThrow('203.0.113.77: it is not an address of this host');
});

test.each(['h1:6030', '[::1]:6030', '127.0.0.1,::1', '127.0.0.1 ::1', '*'])(
  'listenHost %s is an error, and does not fall back to all addresses',
  (value) => {
    const { problems } = parseConfig(`listenHost ${value}`, 'taos.cfg', readHostDefaults());
    expect(problems).toMatchObject([{ level: 'error' }]);
  },
);
