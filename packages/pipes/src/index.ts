export { checkPipe } from './sender/check-pipe.ts';
export { runPipe } from './sender/run-pipe.ts';
export { pipeFailure, servePipeCall } from './target/routes.ts';
