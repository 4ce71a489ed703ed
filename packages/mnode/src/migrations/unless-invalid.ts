import { TaosError } from '@tdnode/common';

/**
 * Returns undefined if `read` cannot parse a stored text. Such a text must not keep the leader from
 * serving, so it is left as it is. A statement that uses it gets the error.
 */
export function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}
