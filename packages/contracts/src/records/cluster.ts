/** Records about the cluster itself: its identity, feature level, dnodes and mnodes. */
import {
  bool,
  f64,
  leaf,
  list,
  mapped,
  string,
  struct,
  u32,
  u8,
  variant,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import { dnodeOf, incarnationOf, replicaIdOf } from '@tdnode/common';
import { Level } from '../levels.ts';
import { dnodeRole, type DnodeRole } from '../services/status.ts';

/** A dnode of the cluster. */
export interface DnodeState {
  readonly id: number;
  /** `fqdn:port`. */
  readonly endPoint: string;
  readonly created: number;
  readonly role: DnodeRole;
  /** Its vnodes are being moved away; then it is removed. */
  readonly isDropping: boolean;
  /** It has reported under its id, so it may hold data and cannot rejoin without it. */
  readonly hasJoined: boolean;
}

const DnodeFlag = { isDropping: 1, hasJoined: 2 } as const;
const dnodeIdentity = { id: u32, endPoint: string, created: f64 };

const dnode = mapped(
  'dnode',
  struct({ ...dnodeIdentity, role: dnodeRole, flags: u8 }),
  ({ isDropping, hasJoined, ...rest }: DnodeState) => ({
    ...rest,
    flags: (isDropping ? DnodeFlag.isDropping : 0) | (hasJoined ? DnodeFlag.hasJoined : 0),
  }),
  ({ flags, ...rest }) => ({
    ...rest,
    isDropping: (flags & DnodeFlag.isDropping) !== 0,
    hasJoined: (flags & DnodeFlag.hasJoined) !== 0,
  }),
);

/** The older encoding of a dnode, without role and flags. */
const plainDnode = mapped(
  'dnode',
  struct(dnodeIdentity),
  (value: DnodeState) => value,
  (identity): DnodeState => ({ ...identity, role: 0, isDropping: false, hasJoined: true }),
);

/** The most vgroups for which one dnode can be the chosen leader. */
const MAX_LEADS = 65_536;

/** What placement remembers about a dnode. */
const dnodeMarks = struct({
  /** The zone that it last reported; '' for none. */
  zone: string,
  /** It keeps its replicas, but gets no new ones and gives up leading. */
  isDrained: bool,
  /** How much of `repairDelay` has passed in its current outage. */
  downMs: f64,
  /** The vgroups that an operator has chosen it to lead. */
  leads: list(u32, MAX_LEADS),
});
export type DnodeMarks = TypeOf<typeof dnodeMarks>;

/** A dnode that holds a replica of the metadata; mnodes have no ids of their own. */
export interface MnodeState {
  readonly dnodeId: number;
  readonly created: number;
  /** The incarnation of the dnode's mnode. */
  readonly life: number;
}

const mnode = mapped(
  'mnode',
  struct({ replicaId: u32, created: f64 }),
  ({ dnodeId, life, created }: MnodeState) => ({ replicaId: replicaIdOf(life, dnodeId), created }),
  ({ replicaId, created }) => ({
    dnodeId: dnodeOf(replicaId),
    life: incarnationOf(replicaId),
    created,
  }),
);

/** Ids in `[from, to)`. */
const idRange = struct({ from: u32, to: u32 });

/** Ids that may be in use without the metadata's knowledge after a takeover. */
const skippedIds = struct({
  /** The epoch of vgroup 1 that began with the takeover. */
  epoch: u32,
  vgIds: idRange,
  dnodeIds: idRange,
  /** The next table's uid. */
  nextUid: f64,
});
export type SkippedIds = TypeOf<typeof skippedIds>;

const baseLevel: Shape<number> = leaf(
  String(Level.base),
  () => {},
  () => Level.base,
);

/** The cluster variants of `sdbRecord`. */
export const clusterRecords = {
  cluster: variant(1, { id: string, created: f64 }),
  dropDnode: variant(5, { id: u32 }),
  putDnode: variant(14, { dnode }, { alternatives: [{ tag: 4, fields: { dnode: plainDnode } }] }),
  markDnode: variant(80, { id: u32, marks: dnodeMarks }, { since: 37 }),
  putMnode: variant(15, { mnode }),
  dropMnode: variant(16, { dnodeId: u32 }),
  /** Makes every mnode write a checkpoint at this version. It is the last record of its batch. */
  told: variant(19, {}),
  /**
   * First in each WAL record of a batch that spans several. `firstVersion` is that of the first
   * part. The last part has no other record.
   */
  batchPart: variant(160, { firstVersion: f64, isLast: bool }, { since: 40 }),
  skipIds: variant(24, { ids: skippedIds }),
  /** Lower ids are never assigned again. `db` is empty. */
  reserveIds: variant(44, { db: string, nextVgId: u32, nextUid: f64 }),
  /** Every dnode supports this level, so its features may be used from now on. Every checkpoint keeps it. */
  setFeatureLevel: variant(
    56,
    { level: u8 },
    {
      since: 36,
      alternatives: [
        { tag: 35, fields: { level: baseLevel }, isFor: ({ level }) => level === Level.base },
      ],
    },
  ),
};
