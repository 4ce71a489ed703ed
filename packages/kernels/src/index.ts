/** The inner loops of scans, in WebAssembly with vector instructions (docs/internals/decisions/0010-vector-instructions.md). */
export { checksum } from './checksum.ts';
export { CHUNK_VALUES, MINI_BLOCK, type Chunk, type Scaling } from './chunk.ts';
export { copyStrings, joinPrefixes } from './dictionaries.ts';
export {
  Reduction,
  maxNumber,
  minNumber,
  reduceRanges,
  sumDense,
  sumDeviations,
} from './doubles.ts';
export { borrowVector, returnVector } from './instance.ts';
export { ownChunk } from './own-chunk.ts';
