/** Records slow statements in the log and in `log.slowquery`. */
import type { Clock, Logger } from '@tdnode/common';
import { recordedText, type StatementEvent } from '@tdnode/coordinator';
import type { BoundedQueue } from './bounded-queue.ts';
import type { SlowQuery } from './log-tables.ts';

/** The duration from which a statement is slow, as in TDengine 2.1.2. */
export const SLOW_MS = 3000;

/** Bytes of a statement that are kept. */
const KEPT_BYTES = 1024;

/** Logs and queues a finished statement if it was slow. */
export function noteSlow(
  event: StatementEvent,
  into: {
    readonly queue: BoundedQueue<SlowQuery>;
    readonly logger: Logger;
    readonly clock: Clock;
  },
): void {
  if (event.elapsedMs < SLOW_MS) return;
  const sql = recordedText(event.sql, KEPT_BYTES);
  const { user, createdAt, elapsedMs } = event;
  into.logger.warn('QRY', `slow: ${(elapsedMs / 1000).toFixed(3)} s, user ${user}: ${sql}`);
  into.queue.add({ atMs: into.clock.now(), user, createdAtMs: createdAt, elapsedMs, sql });
}
