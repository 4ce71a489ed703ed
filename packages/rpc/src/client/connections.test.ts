import { offeredProtocols } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { Connections } from './connections.ts';

test('a dnode is offered only HTTP/1.1', async () => {
  const connections = new Connections({ ca: undefined });
  onTestFinished(() => connections.close());
  const request = (endPoint: string) =>
    connections.request(endPoint, 'data', { method: 'POST', path: '/' });
  expect(await offeredProtocols(request)).toEqual(['http/1.1']);
});
