import type { MessagePort } from 'node:worker_threads';
import type { EnginePort } from './port.ts';
import type { FromEngine } from './protocol.ts';

/**
 * Wraps a MessagePort as an `EnginePort`, for a thread that did not start the engine. The port
 * closes when the engine exits.
 */
export function toEnginePort(port: MessagePort): EnginePort {
  return {
    post: (message, transfer) => port.postMessage(message, transfer as ArrayBuffer[]),
    listen: (receive) => void port.on('message', (message: FromEngine) => receive(message)),
    onExit: (gone) => void port.on('close', () => gone(new Error('its thread has exited'))),
    terminate: async () => port.close(),
  };
}
