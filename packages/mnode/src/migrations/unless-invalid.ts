import { TaosError } from '@tdnode/common';

/**
 * Returns undefined if `read` cannot parse a stored text. Such a text is left as it is: whoever uses
 * it gets that error, and it must not keep the leader from serving.
 */
export function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}
