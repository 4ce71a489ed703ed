export { helpText, parseCommandLine } from './command-line.ts';
export { CLIENT_CONFIG, clientConfigPath } from './config-path.ts';
export type { GivenOptions } from './given-options.ts';
export type { Program } from './program.ts';
export { UsageError } from './usage-error.ts';
