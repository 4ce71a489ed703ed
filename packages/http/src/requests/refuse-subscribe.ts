/** Keeps the statement `subscribe` off the APIs whose clients wait for a complete result. */
import { invalidOperation } from '@tdnode/common';
import { outlineOf } from '@tdnode/sql';

const decoder = new TextDecoder();

/** Throws 512 if the statement is `subscribe`. */
export function refuseSubscribe(sql: Uint8Array): void {
  if (startsWithOtherWord(sql) || outlineOf(decoder.decode(sql)).verb !== 'subscribe') return;
  throw invalidOperation(
    'subscribe needs /rest/subscribe or the taos shell',
    'its result has no end, and this API returns complete results',
  );
}

/** True for nearly all statements, which are then not decoded here. */
function startsWithOtherWord(sql: Uint8Array): boolean {
  let at = 0;
  while (at < sql.length && sql[at]! <= 0x20) at++;
  const first = (sql[at] ?? 0) | 0x20;
  const second = (sql[at + 1] ?? 0) | 0x20;
  const isLetter = first >= 0x61 && first <= 0x7a;
  return isLetter && !(first === 0x73 && second === 0x75); // "su"
}
