/** `timeoutNow`: tells the up-to-date target of a leadership transfer to campaign immediately. */
import type { Envelope } from './envelope.ts';

export interface TimeoutNow extends Envelope {
  readonly kind: 'timeoutNow';
}
