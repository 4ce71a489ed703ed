/** Patterns of `show … like`. */
import { invalidOperation, matchesLike } from '@tdnode/common';
import type { Word } from '@tdnode/sql';

/**
 * Returns a predicate for names, or undefined if there is no pattern. Throws TSC_INVALID_OPERATION
 * for an empty pattern.
 */
export function nameFilter(like: Word | undefined): ((name: string) => boolean) | undefined {
  if (like === undefined) return undefined;
  if (like.text === '') throw invalidOperation('pattern string is empty');
  const pattern = Buffer.from(like.text);
  return (name) => {
    const bytes = Buffer.from(name);
    return matchesLike(pattern, { bytes, from: 0, to: bytes.length }, true);
  };
}
