/** Follows `GET /events`, reconnecting with backoff. */
import { backoffMs, sleep, type Backoff } from '@tdnode/common';
import type { Message } from '../model/cluster-state.ts';
import { isAuthError, errorMessageOf } from './server-error.ts';
import { readLines } from './lines.ts';
import type { Session } from './session.ts';

/** Callbacks of `followEvents`. */
export interface EventListener {
  message(message: Message): void;
  /** The stream ended or failed; a reconnect follows. */
  lost(why: string): void;
  /** The server rejected the login. */
  refused(): void;
}

const BACKOFF: Backoff = { firstMs: 500, maxMs: 5000 };

/** Follows the stream until `signal` is aborted or the login is rejected. Never rejects. */
export async function followEvents(
  session: Session,
  listener: EventListener,
  signal: AbortSignal,
): Promise<void> {
  let failures = 0;
  while (!signal.aborted) {
    try {
      const headers = { Authorization: session.authorization };
      await readLines('/events', { headers, signal }, (line) => {
        failures = 0;
        listener.message(JSON.parse(line) as Message);
      });
      if (!signal.aborted) listener.lost('');
    } catch (error) {
      if (signal.aborted) return;
      if (isAuthError(error)) {
        listener.refused();
        return;
      }
      listener.lost(errorMessageOf(error));
    }
    await sleep(backoffMs(BACKOFF, ++failures));
  }
}
