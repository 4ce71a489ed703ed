import type { Chunk } from './chunk.ts';
import { ownInstance } from './instance.ts';
import { PlainChunk } from './plain-chunk.ts';
import { SimdChunk } from './simd-chunk.ts';

let chunk: Chunk | undefined;

/** This thread's chunk, with vector instructions if the processor has them. */
export function ownChunk(): Chunk {
  if (chunk === undefined) {
    const instance = ownInstance();
    chunk = instance === undefined ? new PlainChunk() : new SimdChunk(instance);
  }
  return chunk;
}
