/** Entry point of a thread that writes one line of the watchdog to stderr and the log, and ends. */
import { writeSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import { appendErrorLine } from '@tdnode/common';
import type { UrgentLine } from './watched-disks.ts';

/** A worker's `process.stderr` passes through the main thread. */
const STDERR = 2;

const { config, text, timeMs } = workerData as UrgentLine;
writeSync(STDERR, `taosd: ${text}\n`);
appendErrorLine(config, timeMs, { module: 'DND', thread: 'watchdog', message: text });
