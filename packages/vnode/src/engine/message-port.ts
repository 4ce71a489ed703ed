/** A MessagePort as the way to an engine, for threads that have not started it. */
import type { MessagePort } from 'node:worker_threads';
import type { EnginePort } from './port.ts';
import type { FromEngine } from './protocol.ts';

/** See the head of this file. It closes when the engine ends. */
export function engineAt(port: MessagePort): EnginePort {
  return {
    post: (message, transfer) => port.postMessage(message, transfer as ArrayBuffer[]),
    listen: (receive) => void port.on('message', (message: FromEngine) => receive(message)),
    onGone: (gone) => void port.on('close', () => gone(new Error('its thread has exited'))),
    terminate: async () => port.close(),
  };
}
