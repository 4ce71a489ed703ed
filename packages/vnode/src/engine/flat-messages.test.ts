import { expect, test } from 'vitest';
import {
  flattenRequest,
  flattenResponse,
  restoreRequest,
  restoreResponse,
} from './flat-messages.ts';

const bytes = Uint8Array.of(1, 2, 3);
const work = { kind: 'work', batchId: 64, vgIds: [2], chunks: [bytes.buffer] };
const request = { vgId: 2, fragment: ['shape', 9, 0, 5], owner: { user: 7, id: 8, since: 1.5 } };
const read = { kind: 'read', stream: 128, name: 'select 1', method: 'query', request };
const output = { kind: 'output', responses: [[64, 5, { code: 1, text: 'no' }]] };
const rows = { kind: 'rows', stream: 128, batches: [bytes], isLast: true };

test.each([
  [true, work],
  [false, { ...work, vgIds: [2, 3], chunks: [bytes.buffer, new ArrayBuffer(8)] }],
  [false, { ...work, frames: [bytes] }],
  [true, read],
  [false, { ...read, method: 'feed' }],
  [false, { ...read, request: { ...request, atLeast: 4 } }],
  [false, { ...read, request: { ...request, owner: { user: 7, id: 8 } } }],
  [false, { ...read, request: { vgId: 2, fragment: request.fragment, lastSplit: 3 } }],
  [false, { kind: 'cancel', stream: 128 }],
])('a request arrives unchanged (flat: %s, case %#)', (isFlat, message) => {
  const posted = structuredClone(flattenRequest(message));
  expect(Array.isArray(posted)).toBe(isFlat);
  expect(restoreRequest(posted)).toEqual(message);
});

test.each([
  [true, output],
  [false, { ...output, responses: [] }],
  [false, { ...output, late: [[0, 0, 4]] }],
  [true, rows],
  [false, { ...rows, isLast: false }],
  [false, { ...rows, batches: [bytes, bytes] }],
  [false, { ...rows, awaitsReader: true }],
  [false, { ...rows, error: { code: 1, text: 'no' } }],
])('a response arrives unchanged (flat: %s, case %#)', (isFlat, message) => {
  const posted = structuredClone(flattenResponse(message));
  expect(Array.isArray(posted)).toBe(isFlat);
  expect(restoreResponse(posted)).toEqual(message);
});
