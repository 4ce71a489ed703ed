import type { MessagePort, Worker } from 'node:worker_threads';
import { flattenRequest, restoreResponse, type PostedFromEngine } from './flat-messages.ts';
import type { EnginePort } from './port.ts';

/** Exchanges messages with the engine at the other end. */
export function messagesOver(port: MessagePort | Worker): Pick<EnginePort, 'post' | 'listen'> {
  return {
    post: (message, transfer) =>
      port.postMessage(flattenRequest(message), transfer as ArrayBuffer[]),
    listen: (receive) =>
      void port.on('message', (posted: PostedFromEngine) => receive(restoreResponse(posted))),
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
