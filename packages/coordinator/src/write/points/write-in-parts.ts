import { ErrorCode, TaosError } from '@tdnode/common';
import type { Refusal } from './point-batch.ts';
import type { PointsWritten } from './point-source.ts';
import { RequestPart } from './request-part.ts';

/** The most attempts for one request. Each takes megabytes, so this bounds the work for a sparse one. */
const MAX_ATTEMPTS = 256;

/**
 * Stores a request as a whole or, if memory is refused, in smaller parts. Refusing it instead would
 * make its sender repeat it forever, or drop it. If a part fails, those before it stay stored.
 */
export async function writeInParts(
  write: (part: RequestPart) => Promise<PointsWritten>,
): Promise<PointsWritten> {
  let rows = 0;
  let refusals: readonly Refusal[] = [];
  let part: RequestPart | undefined = new RequestPart();
  for (let attempts = 0; part !== undefined; attempts++) {
    if (attempts === MAX_ATTEMPTS) throw tooManyParts(part);
    const current: RequestPart = part;
    try {
      const written = await write(current);
      rows += written.rows;
      refusals = refusals.length === 0 ? written.refusals : refusals.concat(written.refusals);
      part = current.next();
    } catch (error) {
      part = lacksMemory(error) ? current.firstHalf() : undefined;
      // The error is not about memory, or the part cannot be divided further.
      if (part === undefined) throw error;
    }
  }
  return { rows, refusals };
}

function lacksMemory(error: unknown): boolean {
  if (!(error instanceof TaosError)) return false;
  const { code } = error;
  return code === ErrorCode.HTTP_REQUSET_TOO_BIG || code === ErrorCode.QRY_NOT_ENOUGH_BUFFER;
}

function tooManyParts({ start }: RequestPart): TaosError {
  return new TaosError(ErrorCode.HTTP_REQUSET_TOO_BIG, undefined, {
    detail: `this write does not fit in memory in ${MAX_ATTEMPTS} parts, and is stored only up to line or series ${start.line}: send it in smaller requests`,
  });
}
