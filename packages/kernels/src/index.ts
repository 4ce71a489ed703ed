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
export {
  Operation,
  blend,
  calculate,
  compare,
  connect,
  type Numbers,
  type Outcomes,
  type Target,
} from './elementwise.ts';
export { borrowSpareVector, borrowVector, returnVector } from './instance.ts';
export { sumKnown, type KnownSum } from './known-sum.ts';
export {
  MAX_LITERAL_BYTES,
  areAscii,
  markLiteral,
  type Anchor,
  type Literal,
} from './literal-search.ts';
export { ownChunk } from './own-chunk.ts';
export { listBits, markCodes, markRange, wordsOf, type RowBits } from './row-bits.ts';
