import { ErrorCode, TaosError } from '@tdnode/common';
import type { DnodeState } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { Prober, findingOf, type Finding } from './prober.ts';

const dnode: DnodeState = {
  id: 2,
  endPoint: 'h2:6030',
  created: 0,
  role: 0,
  isDropping: false,
  hasJoined: false,
};

const response = { dnodeId: 1, endPoint: 'h2:6030', clusterId: 'other', version: '2.1.2.0' };

test('distinguishes a dnode that created its own cluster from one that only has a wrong firstEp', () => {
  const foreign = findingOf('h2:6030', 'own', response);
  expect(foreign.mismatch?.reason).toBe('clusterId not match');
  expect(foreign.message).toContain('h2:6030 belongs to cluster other, this one is own');
  for (const clusterId of ['', 'own']) {
    const { mismatch, message } = findingOf('H2:6030', 'own', { ...response, clusterId });
    expect(mismatch).toBeUndefined();
    expect(message).toContain('set firstEp');
  }
  const { message } = findingOf('h3:6030', 'own', { ...response, clusterId: '' });
  expect(message).toContain('h3:6030 resolves to a dnode that calls itself h2:6030');
});

test('probes a dnode once per interval, and reports a failure as a message', async () => {
  const probed: string[] = [];
  const findings: Finding[] = [];
  const prober = new Prober(async (endPoint) => {
    probed.push(endPoint);
    throw new TaosError(ErrorCode.RPC_FQDN_ERROR, undefined, { detail: 'no such name' });
  });
  const probe = async (now: number): Promise<void> => {
    prober.probe(dnode, 'own', now, (finding) => findings.push(finding));
    prober.probe(dnode, 'own', now, (finding) => findings.push(finding));
    await new Promise((resolve) => setImmediate(resolve));
  };
  await probe(0);
  await probe(4999);
  expect(probed).toEqual(['h2:6030']);
  await probe(5000);
  expect(probed).toHaveLength(2);
  const message = 'h2:6030 does not report: no such name';
  expect(findings).toEqual([{ message }, { message }]);
});
