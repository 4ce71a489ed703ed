/**
 * Frees large dead buffers immediately. Left to the garbage collector, request bodies and batches
 * cause several full collections per second.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import type { Batch } from '../block/vector.ts';

/** Smaller buffers are not worth the cost of the call. */
const MIN_BYTES = 4096;

/** A closed port: buffers transferred to it are freed. */
let nowhere: MessagePort | undefined;

function closedPort(): MessagePort {
  const { port1, port2 } = new MessageChannel();
  port1.close();
  port2.close();
  return port1;
}

/**
 * Frees, and thereby detaches, each large buffer that spans its whole `ArrayBuffer`. Other buffers
 * are left alone.
 */
export function freeBuffers(buffers: readonly ArrayBufferView[]): void {
  const own: ArrayBuffer[] = [];
  for (const { buffer, byteLength: length } of buffers)
    if (length >= MIN_BYTES && buffer.byteLength === length && buffer instanceof ArrayBuffer)
      own.push(buffer);
  if (own.length > 0) (nowhere ??= closedPort()).postMessage(undefined, own);
}

/**
 * Copies `array` to the start of `longer`, frees `array`, and returns `longer`. By the time a large
 * array is outgrown it is in V8's old generation, so otherwise only a collection of the whole heap
 * would free it.
 */
export function outgrow<A extends ArrayBufferView & { set(from: A): void }>(
  array: A,
  longer: A,
): A {
  longer.set(array);
  freeBuffers([array]);
  return longer;
}

/** Frees the buffer that a batch owns, or else those of its numeric columns. Nothing else may use them. */
export function freeBatch({ memory, columns }: Batch): void {
  freeBuffers(
    memory ? [memory] : columns.flatMap((vector) => (vector.kind === 'str' ? [] : [vector.data])),
  );
}
