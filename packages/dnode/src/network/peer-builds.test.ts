import { ErrorCode, TaosError } from '@tdnode/common';
import { BUILD_LEVEL, NetworkError, OLDEST_LEVEL, WAYS_TO_UPGRADE } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { refusalOfBuild } from './peer-builds.ts';

/** How each peer names its level, and fails the call that only 0.7.0 and later have. */
const PEERS = {
  'this release': { level: BUILD_LEVEL, error: undefined },
  '0.7.0': { level: undefined, error: new TaosError(ErrorCode.VND_INVALID_VGROUP_ID) },
  '0.6.0': { level: undefined, error: new TaosError(ErrorCode.RPC_INVALID_MSG_TYPE) },
  'a silent one': { level: undefined, error: new NetworkError(ErrorCode.RPC_TOO_SLOW, true, '') },
};

test.each([
  [39, 'this release', undefined],
  [39, '0.7.0', WAYS_TO_UPGRADE],
  [39, '0.6.0', WAYS_TO_UPGRADE],
  [40, 'this release', undefined],
  [40, '0.7.0', undefined],
  [40, '0.6.0', 'install the same version'],
  [40, 'a silent one', 'is not known yet'],
  [41, 'this release', undefined],
  [41, '0.7.0', 'install the same version'],
])('with the saved level %i, the refusal of %s is: %s', async (saved, name, expected) => {
  const { level, error } = PEERS[name];
  const features = {
    current: () => Math.max(saved, OLDEST_LEVEL),
    isConfirmed: saved >= OLDEST_LEVEL,
  };
  const client = { call: () => Promise.reject(error) };
  const peer = { dnodeId: 2, endPoint: 'h2:6030', level };
  expect(await refusalOfBuild(peer, features, client as never)).toEqual(
    expected && expect.stringContaining(expected),
  );
});
