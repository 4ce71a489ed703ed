/** Where an observer may differ from the select. Each rule quotes the manual, and a test finds the quote. */
import { overlap, type Mark, type Reference, type Span } from './reference.ts';

/**
 * What a stored result may be, from the strictest to the laxest:
 * - `kept`: what it was before the rule applied.
 * - `whole`: the same, or a result that its select has had since, from all its rows.
 * - `earlier`: missing, or any result that its select has had.
 * - `partial`: the same, or the result of a part of such a window.
 *
 * None allows every result, so each comparison can fail.
 */
export const LICENCES = ['kept', 'whole', 'earlier', 'partial'] as const;
export type Licence = (typeof LICENCES)[number];

/** A window of one partition of a continuous query. */
export interface Place {
  readonly reference: Reference;
  /** Undefined for a session, state or event window. */
  readonly interval: Span | undefined;
  /** The times of all rows on which its result depends, if that is more than the interval. */
  readonly reach: Span | undefined;
  /** Those of the partition's tables. */
  readonly marks: readonly Mark[];
  /** If the partitions are sites. */
  readonly site: string | undefined;
  readonly selectFails: boolean;
}

export interface Rule {
  /** A page below `docs`, and words on it. */
  readonly manual: readonly [page: string, quote: string];
  /** Only for continuous queries. The other observers name the rule that they follow. */
  readonly licence?: (place: Place) => Licence | false;
}

const STREAMS = 'automate/continuous-queries.md';

const isLoss = ({ cause }: Mark): boolean => cause !== 'retag';

function lossesIn(span: Span | undefined, marks: Iterable<Mark>): Mark[] {
  return [...marks].filter((mark) => span !== undefined && isLoss(mark) && overlap(mark, span));
}

export const RULES = {
  resultsOutlastLosses: {
    manual: [STREAMS, 'A stored result is never replaced by one that lacks rows'],
    licence: ({ interval, marks }) => lossesIn(interval, marks).length > 0 && 'kept',
  },
  resultsOutlastExpiry: {
    manual: [STREAMS, 'those from which rows were removed'],
    licence: ({ interval, reference }) =>
      interval !== undefined && interval.from < reference.keptFrom && 'kept',
  },
  hiddenRowsStillCount: {
    manual: [STREAMS, 'also reads the rows that `keep` hides'],
    // The reference does not know when hidden rows are removed. Until then, their windows follow changes.
    licence: ({ interval, marks, reference }) =>
      interval !== undefined &&
      interval.from < reference.keptFrom &&
      lossesIn(interval, marks).length === 0 &&
      'whole',
  },
  refillEndsLoss: {
    manual: [STREAMS, 'once its range has as many rows again'],
    licence: ({ interval, marks }) =>
      lossesIn(interval, marks).some(({ mayBeRefilled }) => mayBeRefilled) && 'earlier',
  },
  openWindowsLoseRows: {
    manual: [STREAMS, 'A window that is still open when rows are deleted or dropped'],
    licence: ({ interval, marks }) =>
      lossesIn(interval, marks).some(({ madeAt }) => madeAt <= interval!.to) && 'earlier',
  },
  lossesReachNeighbours: {
    manual: [STREAMS, 'a session, state or event window lasts until the next one'],
    licence: ({ reach, marks }) => lossesIn(reach, marks).length > 0 && 'partial',
  },
  expiryReachesNeighbours: {
    manual: [STREAMS, "If the window's first rows expire or are deleted"],
    licence: ({ reach, reference }) =>
      reach !== undefined && reference.hasExpired && reach.from < reference.keptFrom && 'partial',
  },
  intervalsKeepTheirPartition: {
    manual: [STREAMS, 'for its new partition in the'],
    licence: ({ interval, marks, site }) =>
      site !== undefined &&
      interval !== undefined &&
      marks.some((mark) => mark.cause === 'retag' && overlap(mark, interval)) &&
      'earlier',
  },
  lossesReachFormerPartitions: {
    manual: [STREAMS, 'in which its tables are or have been'],
    licence: ({ interval, marks, site }) =>
      site !== undefined &&
      lossesIn(interval, marks).some((mark) => (mark.site ?? site) !== site) &&
      'earlier',
  },
  failedWindowsWait: {
    manual: [STREAMS, 'only that window of that partition waits'],
    licence: ({ selectFails }) => selectFails && 'earlier',
  },
  changesNeedNoMnode: { manual: ['write/undo.md', 'that cannot be undone still runs'] },
  shortagesEndUndos: { manual: ['operate/disks.md', 'Undos, dropped objects and retained WAL'] },
  shortagesEndFeeds: {
    manual: ['automate/topics.md', 'The retained WAL is discarded when the disk is nearly full'],
  },
  cutsTakeWholeTimes: {
    manual: ['automate/retention.md', 'all rows of one millisecond or none'],
  },
  statusShowsLastError: {
    manual: ['reference/statuses.md', 'until the query moves or its dnode restarts'],
  },
  rollupsOutlastExpiry: { manual: ['automate/rollups.md', 'The rollup alone answers'] },
  copiesOutlastExpiry: { manual: ['automate/pipes.md', 'remove nothing at the target'] },
  copiesOutlastDeletes: { manual: ['automate/pipes.md', 'also copies [deletes and drops]'] },
  copiesSayWhatTheyLack: {
    manual: ['automate/pipes.md', 'the target lacks rows that a `max_size`'],
  },
  restoredSourcesNeedRepair: { manual: ['automate/pipes.md', 'it is `degraded` until you'] },
  undoComparesValues: {
    manual: ['write/undo.md', 'A later write of the very same values is undone'],
  },
  successorsMayStay: { manual: ['write/undo.md', 'the successors stay in `show dropped`'] },
  topicsDeliverWrites: { manual: ['automate/topics.md', 'restored rows are not delivered'] },
} satisfies Record<string, Rule>;

/** The laxest licence that a rule gives, or undefined if the result must be that of the select. */
export function licenceAt(place: Place): Licence | undefined {
  const given = Object.values<Rule>(RULES).map(({ licence }) => licence?.(place));
  return LICENCES.findLast((licence) => given.includes(licence));
}
