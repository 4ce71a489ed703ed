/** Follows `GET /events`, reconnecting with backoff. */
import type { Message } from '../model/cluster-state.ts';
import { isLoginOver, sentenceOf } from './failure.ts';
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

const FIRST_PAUSE_MS = 500;
const LAST_PAUSE_MS = 5000;

/** Follows the stream until `signal` is aborted or the login is rejected. Never rejects. */
export async function followEvents(
  session: Session,
  listener: EventListener,
  signal: AbortSignal,
): Promise<void> {
  let pauseMs = FIRST_PAUSE_MS;
  while (!signal.aborted) {
    try {
      const headers = { Authorization: session.authorization };
      await readLines('/events', { headers, signal }, (line) => {
        pauseMs = FIRST_PAUSE_MS;
        listener.message(JSON.parse(line) as Message);
      });
      if (!signal.aborted) listener.lost('');
    } catch (error) {
      if (signal.aborted) return;
      if (isLoginOver(error)) {
        listener.refused();
        return;
      }
      listener.lost(sentenceOf(error));
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    pauseMs = Math.min(pauseMs * 2, LAST_PAUSE_MS);
  }
}
