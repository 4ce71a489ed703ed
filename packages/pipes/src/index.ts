export { checkPipe } from './sender/check-pipe.ts';
export { runPipe } from './sender/run-pipe.ts';
export { pipeRoutes } from './target/routes.ts';
