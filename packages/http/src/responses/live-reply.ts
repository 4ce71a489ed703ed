import { Readable } from 'node:stream';
import { reportIfBug } from '@tdnode/common';
import type { FastifyReply } from 'fastify';

/** Sends an endless stream of messages, each of which must reach the client at once. */
export function sendLive(
  reply: FastifyReply,
  messages: AsyncIterable<string | Uint8Array>,
): FastifyReply {
  const { socket } = reply.request;
  // Such a stream takes one of few places, so it does not wait to learn whether its client still reads.
  const end = (): void => void reply.raw.destroy();
  socket.once('end', end);
  reply.raw.once('close', () => socket.off('end', end));

  reply.header('Cache-Control', 'no-store');
  reply.header('X-Accel-Buffering', 'no'); // nginx would hold messages back
  reply.send(Readable.from(messages, { objectMode: false }).on('error', reportIfBug));
  reply.raw.flushHeaders();
  return reply;
}
