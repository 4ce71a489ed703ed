export { openJobs } from './job-service.ts';
