/** A replica's damage, as vnode statistics and status reports carry it. */
import { bool, count, list, struct, text } from '../codec/shape.ts';
import type { DamageReport } from '../services/vnode-service.ts';

const PATH_BYTES = 256;
const FILES_MAX = 16;

/** The wire form of `DamageReport`. */
export const damageReport = struct<DamageReport>({
  files: list(text(PATH_BYTES), FILES_MAX),
  count,
  isBeyondRepair: bool,
});
