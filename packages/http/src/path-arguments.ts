/** The arguments in the path of a REST request. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { WebRequest } from './web-request.ts';

/** The first segments after `/rest/<action>`, decoded; undefined for an empty one. */
export function argumentsOf({ path }: WebRequest, count: number): (string | undefined)[] {
  const segments = path.split('/', 3 + count).slice(3);
  try {
    return segments.map((segment) =>
      segment.includes('%') ? decodeURIComponent(segment) : segment || undefined,
    );
  } catch (error) {
    throw new TaosError(ErrorCode.HTTP_INVALID_URL, undefined, {
      cause: error,
      detail: 'invalid percent-encoding in the path',
    });
  }
}
