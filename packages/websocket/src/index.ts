export { webSocketRoutes } from './routes.ts';
