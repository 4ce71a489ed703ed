export { StreamRunner, type StreamRunnerOptions } from './stream-runner.ts';
