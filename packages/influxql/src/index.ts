export { parseInfluxQl } from './parser.ts';
export { POLICY_TAG, isDefaultPolicy } from './policy.ts';
export { resultsJson } from './results-json.ts';
export { runStatement } from './run.ts';
export type { Epoch } from './session.ts';
export type { InfluxStatement } from './syntax.ts';
export { InfluxSyntaxError } from './tokens.ts';
