/**
 * One server, with two HTTP workers, for all test files that only send requests. Files run at the same time, so each uses database
 * and user names of its own, and none sends `use` over REST or depends on server-wide lists and metrics.
 */
import { inject } from 'vitest';
import { Server } from './harness.ts';

const { port, dir } = inject('sharedServer');

export const taosd = new Server(port, dir);
