import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { restoreRequests, type PostedToEngine } from './flat-messages.ts';
import { messagesOver } from './message-port.ts';
import type { FromEngine, ReadMessage, ToEngine } from './protocol.ts';

function query(stream: number, fragment: object) {
  const request = { vgId: stream, fragment, owner: { user: 1, id: 2, since: 3 } };
  return { kind: 'read', stream, name: '', method: 'query', request } as ReadMessage;
}

/** Sends messages in one tick. Returns them as they were posted, and any responses. */
async function send(messages: readonly ToEngine[]) {
  const { port1, port2 } = new MessageChannel();
  onTestFinished(() => port1.close());
  const port = messagesOver(port1);
  const responses: FromEngine[] = [];
  port.listen((response) => void responses.push(response));
  for (const message of messages) port.post(message, []);
  await new Promise(setImmediate);
  const posts: ToEngine[][] = [];
  for (let next = receiveMessageOnPort(port2); next; next = receiveMessageOnPort(port2)) {
    posts.push([]);
    restoreRequests(next.message as PostedToEngine, posts.at(-1)!);
  }
  return { posts, responses };
}

test('consecutive reads share a post and their fragment, and nothing overtakes them', async () => {
  const fragment = { kind: 'tags' };
  const cancel = { kind: 'cancel', stream: 1 } as const;
  const groups = [[query(1, fragment), query(2, fragment)], [cancel], [query(3, fragment)]];
  const { posts } = await send(groups.flat());
  expect(posts).toEqual(groups);
  const [first, second] = posts[0] as Extract<ReadMessage, { method: 'query' }>[];
  expect(first!.request.fragment).toBe(second!.request.fragment);
});

test('a read that cannot be cloned fails alone', async () => {
  const { posts, responses } = await send([query(1, { uncloneable: () => {} }), query(2, {})]);
  expect(posts).toEqual([[query(2, {})]]);
  expect(responses).toMatchObject([{ stream: 1, isLast: true, error: {} }]);
});
