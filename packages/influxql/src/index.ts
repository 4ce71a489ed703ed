// Only functions, since a server loads this package at the first call (scripts/optional-package.mjs).
export { parseInfluxQl } from './parser.ts';
export { resultsJson } from './results-json.ts';
export { runStatement } from './run.ts';
export type { Epoch } from './session.ts';
export type { InfluxStatement } from './syntax.ts';
export { isSyntaxError } from './tokens.ts';
