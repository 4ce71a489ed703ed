/** Remote write of Prometheus, vmagent, Grafana Agent and others (docs/protocol/prometheus.md). */
import type { WebAnswer, WebRequest, WebRoute } from '@tdnode/taosc';
import { databaseOf, enter } from '../door/login.ts';
import { BadRequestError, plainFailure } from '../door/failure.ts';
import type { PointStore } from '../store/point-store.ts';
import { snappy } from './snappy.ts';
import { readWriteRequest } from './write-request.ts';

/** Bytes of an unpacked body; its first bytes say how many there will be, so that nothing is unpacked in vain. */
const MAX_UNPACKED_BYTES = 32 * 1024 * 1024;
/** The database of those who name none. */
export const DATABASE = 'prometheus';
/** The path before the name of the database. */
const PATH = '/prometheus/v1/remote_write/';

/** The routes of remote write. */
export function prometheusWriteRoutes(store: PointStore, timezone: string): WebRoute[] {
  const handle = async (request: WebRequest): Promise<WebAnswer> => {
    try {
      return await write(request, store, timezone);
    } catch (error) {
      return plainFailure(request, error);
    }
  };
  return [`${PATH}*`, '/api/v1/write'].map((path) => ({
    methods: ['POST'],
    path,
    encodings: ['snappy'],
    handle,
  }));
}

async function write(request: WebRequest, store: PointStore, timezone: string): Promise<WebAnswer> {
  const login = await enter(request);
  const db = databaseOf(request, PATH, DATABASE);
  const body = await unpacked(await request.body());
  const session = { user: login.user, db: undefined, timezone };
  const { refusals } = await store.write(db, (batch) => readWriteRequest(body, batch), session);
  const [first] = refusals;
  if (first === undefined) return { status: 204 };
  const text = `${refusals.length} samples are refused, the others are stored: ${first.reason}\n`;
  return { status: 400, headers: { 'Content-Type': 'text/plain' }, body: text };
}

/** Undoes snappy's block format; throws BadRequestError. */
export async function unpacked(body: Uint8Array): Promise<Uint8Array> {
  if (unpackedLength(body) > MAX_UNPACKED_BYTES)
    throw new BadRequestError(
      `the body is larger than ${MAX_UNPACKED_BYTES} bytes after decompression`,
    );
  const { uncompress } = await snappy;
  try {
    const packed = Buffer.from(body.buffer, body.byteOffset, body.length);
    // Memory of its own, instead of the library's, costs half.
    return (await uncompress(packed, { copyOutputData: true })) as Uint8Array;
  } catch (error) {
    throw new BadRequestError('the body is not snappy-compressed, or is corrupt', { cause: error });
  }
}

/** What the block says of its own length: a varint at its beginning. */
function unpackedLength(body: Uint8Array): number {
  let length = 0;
  for (let i = 0; i < 5; i++) {
    const byte = body[i] ?? 0;
    length += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return length;
  }
  return Infinity;
}
