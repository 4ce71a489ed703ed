export { Protocols } from './protocols.ts';
export type { ProtocolCounts } from './protocols.ts';
export { readPoints, setField, type FieldValue, type Point } from './add-point.ts';
export { parseJson } from './body-text.ts';
export { BadRequestError } from './failure.ts';
export { LineParser } from './line-protocol/line-parser.ts';
export { keyRewriteOf } from './line-protocol/key-rewrite.ts';
export { timeUnitOf } from './line-protocol/time-unit.ts';
export { pointOfJson, pointsOfLines, readMetrics } from './opentsdb/put.ts';
