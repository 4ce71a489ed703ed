export type { Core } from './core.ts';
export { capsOf, reducedSettings, spillFolderOf } from './memory/memory-limit.ts';
export { openServer, type Server } from './open-server.ts';
export { writeResetRequest } from './password-reset/request.ts';
export type { Disks, Platform, ServerLog } from './platform.ts';
export { clientRoutes } from './rest/client-routes.ts';
export type { HttpWorkerPool, HttpWorkersOptions } from './rest/http-worker-pool.ts';
export { transferRoutes } from './rest/transfer-routes.ts';
export { consoleRoutes } from './services/console.ts';
export { postgresSettings, requiresPostgresTls } from './services/postgres.ts';
export {
  coordinatorSettings,
  restConnections,
  restDefaults,
  restSettings,
  subscribeSettings,
} from './settings/serving.ts';
export { StartupError, portError, reasonOf, startupMessage } from './startup-error.ts';
