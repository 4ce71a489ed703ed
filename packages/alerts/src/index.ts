export { Alerting } from './alerting.ts';
