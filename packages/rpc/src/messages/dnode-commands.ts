/** What the mnode's master asks of a dnode: the calls of DnodeCommands, which may be repeated, and of ImageService. */
import type { VgId } from '@tdnode/common';
import { plainObject } from '../codec/plain-data.ts';
import { vgId, vnodeConfig } from '../codec/service-shapes.ts';
import { count, nothing, optional, struct, union } from '../codec/shape.ts';
import { MAX_LARGE_BYTES } from '../limits/limits.ts';
import type { MemberChange, VnodeReport } from '../services/cluster-status.ts';
import type { VnodeConfig } from '../services/vnode-service.ts';
import { defineCall } from './call.ts';
import { vnodeReport } from './status.ts';

/** A dnode that hangs is asked again later; commands may wait for a disk. */
const DEADLINE_MS = 15_000;

const who = struct<{ replicaId: number }>({ replicaId: count });

export const createVnode = defineCall<{ config: VnodeConfig; life: number }, void>({
  name: 'dnode.createVnode',
  request: struct<{ config: VnodeConfig; life: number }>({ config: vnodeConfig, life: count }),
  response: nothing,
  isIdempotent: true,
  lane: 'control',
  deadlineMs: DEADLINE_MS,
});

export const alterVnode = defineCall({
  name: 'dnode.alterVnode',
  request: vnodeConfig,
  response: nothing,
  isIdempotent: true,
  lane: 'control',
  deadlineMs: DEADLINE_MS,
});

export const dropVnode = defineCall<{ vgId: VgId }, void>({
  name: 'dnode.dropVnode',
  request: struct<{ vgId: VgId }>({ vgId }),
  response: nothing,
  isIdempotent: true,
  lane: 'control',
  deadlineMs: DEADLINE_MS,
});

export const changeMembers = defineCall<{ vgId: VgId; change: MemberChange }, void>({
  name: 'dnode.changeMembers',
  request: struct<{ vgId: VgId; change: MemberChange }>({
    vgId,
    change: union<MemberChange>({ addLearner: who, promote: who, remove: who, transfer: who }),
  }),
  response: nothing,
  isIdempotent: true,
  lane: 'control',
  deadlineMs: DEADLINE_MS,
});

export const reportVnode = defineCall<{ vgId: VgId }, VnodeReport | undefined>({
  name: 'dnode.vnodeReport',
  request: struct<{ vgId: VgId }>({ vgId }),
  response: optional(vnodeReport),
  isIdempotent: true,
  lane: 'control',
  deadlineMs: DEADLINE_MS,
});

/** One operation of `ImageService`. The request is an `ImageRequest`, the response `{ value }`. It may wait for a flush. */
export const imageOperation = defineCall<{ vgId: VgId; message: object }, object>({
  name: 'dnode.image',
  request: struct<{ vgId: VgId; message: object }>({ vgId, message: plainObject }),
  response: plainObject,
  isIdempotent: false,
  maxBytes: MAX_LARGE_BYTES,
  deadlineMs: 300_000,
});
