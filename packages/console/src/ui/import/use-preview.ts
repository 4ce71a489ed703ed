/** Analyzes the beginning of the data whenever it, the target, the zone or an option changes. */
import { TextStreamDecoder } from '@tdnode/common';
import {
  isJson,
  openContent,
  previewCsv,
  type ImportJob,
  type ImportPreview,
} from '@tdnode/importer';
import { useEffect, useState } from 'preact/hooks';
import {
  isLineProtocol,
  pointBatches,
  pointTimes,
  type PointTimes,
} from '../../model/line-protocol.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import { importJob, type ImportRequest } from '../../net/import.ts';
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
    const times = await lineProtocolTimes(job);
    if (times !== undefined) return { kind: 'lines', times };
    const target = { ...job.target, name: request.table || 'imported' };
    return { kind: 'table', table: await previewCsv({ ...job, target }, PREVIEWED_ROWS) };
  } catch (error) {
    return { kind: 'invalid', reason: errorMessageOf(error) };
  }
}

/** Undefined unless the data is line protocol, which may be compressed. */
async function lineProtocolTimes(job: ImportJob): Promise<PointTimes | undefined> {
  const content = await openContent(job, job.options);
  if (content.kind !== 'text') return undefined;
  const { encoding, time_unit: unit } = job.options;
  try {
    const head = await content.bytes.peek(HEAD_BYTES);
    const text = new TextStreamDecoder(encoding).push(head);
    if (!isLineProtocol(text) || isJson(text)) return undefined;
    const first = await pointBatches(content.bytes, encoding).next();
    return first.done === true ? undefined : pointTimes(first.value, unit);
  } finally {
    await content.bytes.close();
  }
}
