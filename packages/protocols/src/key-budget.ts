import { BadRequestError } from './failure.ts';

const BASE_BYTES = 128 * 1024 * 1024;
const BYTES_PER_BODY_BYTE = 256;

/**
 * Limits the series keys of a request in which many points refer to the same labels, so that their
 * total grows no faster than the request. Returns the function that counts one key; it throws
 * BadRequestError.
 */
export function keyBudgetOf(bodyBytes: number): (keyBytes: number) => void {
  const limit = BASE_BYTES + BYTES_PER_BODY_BYTE * bodyBytes;
  let used = 0;
  return (keyBytes) => {
    used += keyBytes;
    if (used > limit)
      throw new BadRequestError(
        `written out for each point, the labels exceed ${limit} bytes: send fewer points at once, or shorter labels`,
      );
  };
}
