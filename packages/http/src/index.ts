export { RestServer } from './rest-server.ts';
export type { RestOptions } from './rest-server.ts';
export { MissingLoginError } from './auth/authentication.ts';
export { isFromBrowser } from './auth/browser.ts';
export { sqlParametersOf } from './requests/sql-parameters.ts';
export { refuseSubscribe } from './requests/refuse-subscribe.ts';
export type { decorateRequests } from './decorators.ts'; // with its additions to fastify's types
export { disconnectSignal } from './requests/disconnect-signal.ts';
export type { ErrorHandler } from './responses/error-handler.ts';
export { sendLive } from './responses/live-reply.ts';
export { asTaosError } from './responses/responses.ts';
export type { WebSocketListener, WebSocketPeer, WebSocketRoute } from './web-sockets/web-route.ts';
export type { RestTls } from './connections/tls-gate.ts';
export { siteRoutes } from './routes/site-routes.ts';
export type { ReadyProbe } from './routes/health.ts';
export type { MetricsSource } from './routes/metrics-route.ts';
export type { ResponseFormatChoice } from './responses/response-format.ts';
export { UnsupportedEncodingError } from './requests/request-body.ts';
export type { ResultSettings } from './routes/rest-api.ts';
