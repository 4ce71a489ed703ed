import { offeredProtocols } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { RestClient } from './rest-client.ts';

test('a source is offered only HTTP/1.1', async () => {
  const query = (endPoint: string) => {
    const client = new RestClient(`https://${endPoint}`, { user: 'root', password: 'taosdata' });
    onTestFinished(() => client.close());
    return client.query('show databases');
  };
  expect(await offeredProtocols(query)).toEqual(['http/1.1']);
});
