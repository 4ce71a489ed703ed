import { ErrorCode, TaosError, silentLogger } from '@tdnode/common';
import type { RpcClient } from '@tdnode/rpc';
import { expect, test } from 'vitest';
import { clusterExists } from './founding.ts';

/**
 * A client that times out `late` times and then reports `clusterId`, or is unreachable if that is
 * undefined.
 */
function answering(clusterId: string | undefined, late = 0): Pick<RpcClient, 'call'> {
  let left = late;
  const call = async (): Promise<unknown> => {
    if (left-- > 0) throw new TaosError(ErrorCode.RPC_TOO_SLOW);
    if (clusterId === undefined) throw new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL);
    return { dnodeId: 2, endPoint: 'h2:6030', clusterId, version: '2' };
  };
  return { call: call as RpcClient['call'] };
}

const onLocalhost = {
  endPoint: 'h1:6030',
  logger: silentLogger,
  waitForCaller: () => expect.unreachable(),
};

test.each([
  ['secondEp belongs to a cluster', 'h2:6030', 'c', true],
  ['secondEp has not joined a cluster', 'h2:6030', '', false],
  ['secondEp does not respond', 'h2:6030', undefined, false],
  ['secondEp is this dnode', 'H1:6030', 'c', false],
])('%s', async (_, secondEp, clusterId, wanted) => {
  const client = answering(clusterId);
  const config = { secondEp, fqdn: 'localhost' };
  expect(await clusterExists({ ...onLocalhost, config, client })).toBe(wanted);
});

test.each([
  ['is waited for', 5, true],
  ['is not waited for forever', 1000, false],
])('a secondEp that times out %s', async (_, late, wanted) => {
  const client = answering('c', late);
  const config = { secondEp: 'h2:6030', fqdn: 'localhost' };
  expect(await clusterExists({ ...onLocalhost, config, client })).toBe(wanted);
});

test.each([
  ['a cluster member connects', 'c', undefined, true],
  ['no dnode connects, and secondEp has started meanwhile', undefined, 'c', true],
  ['no other dnode is reachable', undefined, undefined, false],
])('with a name that other hosts can reach: %s', async (_, callerOf, secondOf, wanted) => {
  let client = answering(undefined);
  const waitForCaller = async () => {
    client = answering(secondOf);
    return callerOf === undefined ? undefined : { endPoint: 'h3:6030', clusterId: callerOf };
  };
  const call = ((...words: Parameters<RpcClient['call']>) =>
    client.call(...words)) as RpcClient['call'];
  const config = { secondEp: 'h2:6030', fqdn: '192.0.2.1' };
  const host = { endPoint: '192.0.2.1:6030', logger: silentLogger, waitForCaller };
  expect(await clusterExists({ ...host, config, client: { call } })).toBe(wanted);
});
