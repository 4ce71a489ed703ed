export { Alerting } from './alerting.ts';
export type { AlertingOptions } from './alerting.ts';
