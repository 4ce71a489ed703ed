/** A source or target that is too old is told to upgrade, and nothing is copied. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { decode } from '@tdnode/codec';
import { failureShape } from '@tdnode/contracts';
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { CONTENT_TYPE } from '../src/protocol/calls.ts';
import { fails, pipeToken, targets } from './pipe-harness.ts';

const paths = new Set<string>();
/** Like release 0.3.0, it lacks the present version of the calls. */
const oldTarget = createServer((request, response) => {
  paths.add(request.url!);
  request.resume().once('end', () => response.writeHead(404).end());
}).listen(0, '127.0.0.1');
await once(oldTarget, 'listening');
afterAll(() => oldTarget.close().closeAllConnections());

const { port } = oldTarget.address() as AddressInfo;
const dnode = await startDnode(targets(`centre http://127.0.0.1:${port} token=tdn.u.s3cret`));
await sql(dnode, 'create database d');

test('a pipe to an old target fails, and tries no other version', async () => {
  await sql(dnode, 'create pipe p from database d to centre');
  await fails(dnode, 'p', 'upgrade the target');
  expect([...paths]).toEqual(['/pipe/2/status?db=d']);
});

test('a call of version 1 is refused in the format that its sender shows', async () => {
  const response = await fetch(`${dnode.rest}/pipe/1/status?db=d`, {
    method: 'POST',
    headers: { authorization: `Bearer ${await pipeToken(dnode)}`, 'content-type': CONTENT_TYPE },
    body: new Uint8Array(1),
  });
  expect([response.status, response.headers.get('content-type')]).toEqual([400, CONTENT_TYPE]);
  expect(decode(failureShape, await response.bytes())).toMatchObject({
    text: 'Source is too old',
    detail: expect.stringContaining('upgrade'),
  });
});
