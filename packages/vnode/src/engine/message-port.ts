import type { MessagePort, Worker } from 'node:worker_threads';
import {
  flattenRequest,
  flattenRequests,
  restoreResponse,
  type PostedFromEngine,
} from './flat-messages.ts';
import type { EnginePort } from './port.ts';
import { toWire, type FromEngine, type ReadMessage } from './protocol.ts';

/**
 * Exchanges messages with the engine at the other end, in order. Consecutive reads of one tick are
 * posted together, so they wake the engine once, and a fragment that they share is cloned once.
 */
export function messagesOver(port: MessagePort | Worker): Pick<EnginePort, 'post' | 'listen'> {
  let reads: ReadMessage[] = [];
  let listener: ((message: FromEngine) => void) | undefined;
  const postReads = (some: readonly ReadMessage[]): void => {
    try {
      port.postMessage(flattenRequests(some), []);
    } catch (cause) {
      // A read that cannot be cloned must not fail the reads of other statements, so post each
      // alone.
      if (some.length > 1) return some.forEach((read) => postReads([read]));
      const { stream } = some[0]!;
      listener?.({ kind: 'rows', stream, batches: [], isLast: true, error: toWire(cause) });
    }
  };
  const flush = (): void => {
    if (reads.length === 0) return;
    const all = reads;
    reads = [];
    postReads(all);
  };
  return {
    post: (message, transfer) => {
      if (message.kind === 'read') {
        if (reads.push(message) === 1) process.nextTick(flush);
        return;
      }
      flush();
      port.postMessage(flattenRequest(message), transfer as ArrayBuffer[]);
    },
    listen: (receive) => {
      listener = receive;
      port.on('message', (posted: PostedFromEngine) => receive(restoreResponse(posted)));
    },
  };
}

/**
 * Wraps a MessagePort as an `EnginePort`, for a thread that did not start the engine. The port
 * closes when the engine exits.
 */
export function toEnginePort(port: MessagePort): EnginePort {
  return {
    ...messagesOver(port),
    onExit: (gone) => void port.on('close', () => gone(new Error('its thread has exited'))),
    terminate: async () => port.close(),
  };
}
