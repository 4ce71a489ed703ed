export { StreamRunner } from './stream-runner.ts';
