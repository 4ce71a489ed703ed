/** Decodes the responses to statements and typed writes. */
import { decode, malformed } from '@tdnode/codec';
import {
  CHANGE_HEADER,
  DISCARDED_HEADER,
  WARNING_HEADER,
  decodeBatch,
  type Batch,
} from '@tdnode/common';
import {
  REFUSED_ROWS_HEADER,
  rowsWritten,
  rowsWrittenWithList,
  sqlHead,
  type RowsWritten,
  type SqlCallResult,
} from '@tdnode/contracts';
import { FrameKind, framesOf, type Frame } from '@tdnode/rpc';
import { bytesOf, cancelled, type Reply } from './transport.ts';

/** Reads a result up to its batches, which follow on demand. */
export async function readResult(reply: Reply, signal?: AbortSignal): Promise<SqlCallResult> {
  const frames = framesIn(reply, signal);
  const first = await frames.next();
  if (first.done === true || first.value.kind !== FrameKind.head) {
    await frames.return();
    throw malformed('response without a header');
  }
  const head = decode(sqlHead, first.value.payload);
  if (head.kind === 'rows') return { ...head, ...remarksOf(reply), batches: batchesOf(frames) };
  await frames.next();
  return { ...head, ...remarksOf(reply) };
}

/** Reads the counts of a typed write. */
export async function readWritten(reply: Reply): Promise<RowsWritten> {
  const body = await bytesOf(reply);
  if (reply.headers[REFUSED_ROWS_HEADER] === undefined)
    return { ...decode(rowsWritten, body), ...remarksOf(reply) };
  const { written, refusedRows } = decode(rowsWrittenWithList, body);
  return { ...written, refusedRows, ...remarksOf(reply) };
}

/** The frames before `end`. Throws if that is missing. */
async function* framesIn(reply: Reply, signal?: AbortSignal): AsyncGenerator<Frame, void> {
  for await (const frame of framesOf(reply.chunks)) {
    if (signal?.aborted === true) throw cancelled(signal);
    // Only a response that is read to its last byte leaves its socket for the next request.
    if (frame.kind === FrameKind.end) await bytesOf(reply);
    else yield frame;
  }
}

async function* batchesOf(frames: AsyncIterable<Frame>): AsyncGenerator<Batch> {
  for await (const { payload } of frames) yield decodeBatch(payload);
}

/** What the server says about a result in its headers. */
function remarksOf({ headers }: Reply): {
  readonly discarded?: number;
  readonly changeId?: number;
  readonly warning?: string;
} {
  const warning = headers[WARNING_HEADER];
  const discarded = Number(headers[DISCARDED_HEADER] ?? 0);
  const changeId = Number(headers[CHANGE_HEADER] ?? 0);
  return {
    ...(typeof warning === 'string' && { warning: decodeURIComponent(warning) }),
    ...(discarded > 0 && { discarded }),
    ...(changeId > 0 && { changeId }),
  };
}
