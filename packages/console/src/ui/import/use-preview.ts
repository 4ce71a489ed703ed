/** Analyzes the beginning of the data whenever it, the target, the zone or an option changes. */
import { TextStreamDecoder } from '@tdnode/common';
import { binaryFormatOf, isJson, previewCsv, type ImportPreview } from '@tdnode/importer';
import { useEffect, useState } from 'preact/hooks';
import {
  isLineProtocol,
  pointBatches,
  pointTimes,
  type PointTimes,
} from '../../model/line-protocol.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import { chunksOf, importJob, type ImportRequest } from '../../net/import.ts';
import type { Session } from '../../net/session.ts';

/** The result of analyzing the data. */
export type Preview =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'lines'; readonly times: PointTimes }
  | { readonly kind: 'table'; readonly table: ImportPreview }
  | { readonly kind: 'invalid'; readonly reason: string };

const PREVIEWED_ROWS = 10_000;
const HEAD_BYTES = 1 << 16;
/** Typing pauses for this long before the data is analyzed again. */
const DELAY_MS = 200;

/** The previous preview stays until the next is ready; `isCurrent` tells them apart. */
export function usePreview(
  session: Session,
  request: ImportRequest,
): { readonly preview: Preview; readonly isCurrent: boolean } {
  const [last, setLast] = useState<{
    preview: Preview;
    session?: Session;
    request?: ImportRequest;
  }>({
    preview: { kind: 'nothing' },
  });
  useEffect(() => {
    const controller = new AbortController();
    const update = async (): Promise<void> => {
      const preview = await analyze(session, request, controller.signal);
      if (!controller.signal.aborted) setLast({ preview, session, request });
    };
    const timer = setTimeout(() => void update(), DELAY_MS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [session, request]);
  return { preview: last.preview, isCurrent: last.session === session && last.request === request };
}

async function analyze(
  session: Session,
  request: ImportRequest,
  signal: AbortSignal,
): Promise<Preview> {
  if (request.data.size === 0) return { kind: 'nothing' };
  try {
    const job = importJob(session, request, signal);
    const head = new Uint8Array(await request.data.slice(0, HEAD_BYTES).arrayBuffer());
    const decoder = new TextStreamDecoder({ encoding: job.options.encoding, marksInvalid: true });
    const text = binaryFormatOf(head) === undefined ? decoder.push(head) : '';
    if (isLineProtocol(text) && !isJson(text)) {
      for await (const lines of pointBatches(chunksOf(request.data), job.options.encoding))
        return { kind: 'lines', times: pointTimes(lines, job.options.time_unit) };
    }
    const target = { ...job.target, name: request.table || 'imported' };
    return { kind: 'table', table: await previewCsv({ ...job, target }, PREVIEWED_ROWS) };
  } catch (error) {
    return { kind: 'invalid', reason: errorMessageOf(error) };
  }
}
