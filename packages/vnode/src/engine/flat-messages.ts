/**
 * The four messages of short requests cross between threads as lists. Cloning an object hashes each
 * of its keys and looks up its shape, which would be a few percent of such a request's time. All other
 * messages, and these if they have rarer fields, stay objects.
 */
import type { VgId } from '@tdnode/common';
import type { PackedQuery } from './engine-calls.ts';
import type { BatchResponse, FromEngine, ToEngine } from './protocol.ts';

const Form = { work: 0, query: 1, output: 2, rows: 3, several: 4 } as const;
/** How many keys each form carries: of the message, or for a query of its request. */
const KEY_COUNTS = { work: 4, query: 3, output: 2, rows: 4 } as const;

type FlatWork = [form: typeof Form.work, batchId: number, vgId: VgId, chunk: ArrayBuffer];
type FlatQuery = [
  form: typeof Form.query,
  stream: number,
  name: string,
  vgId: VgId,
  fragment: PackedQuery['fragment'],
  user: number,
  ownerId: number,
  since: number,
];
type FlatOutput = [form: typeof Form.output, response: BatchResponse];
type FlatRows = [form: typeof Form.rows, stream: number, batch: Uint8Array];

type PostedRequest = ToEngine | FlatWork | FlatQuery;
/** What a port to an engine carries. */
export type PostedToEngine = PostedRequest | [form: typeof Form.several, requests: PostedRequest[]];
/** What a port from an engine carries. */
export type PostedFromEngine = FromEngine | FlatOutput | FlatRows;

/** An object with further keys is not flattened, since they would be lost. */
function hasKeys(value: object, count: number): boolean {
  return Object.keys(value).length === count;
}

/** Flattens the writes of one vnode, and a query for the leader. */
export function flattenRequest(message: ToEngine): PostedRequest {
  if (message.kind === 'work' && message.vgIds.length === 1 && hasKeys(message, KEY_COUNTS.work))
    return [Form.work, message.batchId, message.vgIds[0]!, message.chunks[0]!];
  if (message.kind !== 'read' || message.method !== 'query') return message;
  const { stream, name, request } = message;
  const { vgId, fragment, owner } = request;
  if (owner?.since === undefined || !hasKeys(request, KEY_COUNTS.query)) return message;
  return [Form.query, stream, name, vgId, fragment, owner.user, owner.id, owner.since];
}

/** The inverse of `flattenRequest`. */
export function restoreRequest(posted: PostedRequest): ToEngine {
  if (!Array.isArray(posted)) return posted;
  if (posted[0] === Form.work)
    return { kind: 'work', batchId: posted[1], vgIds: [posted[2]], chunks: [posted[3]] };
  const owner = { user: posted[5], id: posted[6], since: posted[7] };
  const request = { vgId: posted[3], fragment: posted[4], owner };
  return { kind: 'read', stream: posted[1], name: posted[2], method: 'query', request };
}

/** Flattens messages that are posted as one. */
export function flattenRequests(messages: readonly ToEngine[]): PostedToEngine {
  if (messages.length === 1) return flattenRequest(messages[0]!);
  return [Form.several, messages.map(flattenRequest)];
}

/** Appends all that was posted as one to `messages`. */
export function restoreRequests(posted: PostedToEngine, messages: ToEngine[]): void {
  if (Array.isArray(posted) && posted[0] === Form.several)
    for (const request of posted[1]) messages.push(restoreRequest(request));
  else messages.push(restoreRequest(posted));
}

/** Flattens the response to one batch of writes, and a single last batch of rows. */
export function flattenResponse(message: FromEngine): PostedFromEngine {
  if (
    message.kind === 'output' &&
    message.responses.length === 1 &&
    hasKeys(message, KEY_COUNTS.output)
  )
    return [Form.output, message.responses[0]!];
  if (message.kind !== 'rows') return message;
  const { stream, batches, isLast } = message;
  if (!isLast || batches.length !== 1 || !hasKeys(message, KEY_COUNTS.rows)) return message;
  return [Form.rows, stream, batches[0]!];
}

/** The inverse of `flattenResponse`. */
export function restoreResponse(posted: PostedFromEngine): FromEngine {
  if (!Array.isArray(posted)) return posted;
  if (posted[0] === Form.output) return { kind: 'output', responses: [posted[1]] };
  return { kind: 'rows', stream: posted[1], batches: [posted[2]], isLast: true };
}
