import { namesOf, type Combination } from './history.ts';
import { STREAMS_BY_TABLE } from './observers/streams.ts';

/** Faults of the server that are not fixed yet. No history has their combinations, unless `TDNODE_OPEN_FAULTS` is set. */
export const OPEN_FAULTS: Record<string, Combination> = {
  'a loss in one partition by tag makes all others skip late rows': [
    ['siteDays', 'siteSquares', 'siteSessions'],
    ['dropTable', 'restoreTable', 'deleteRange', 'deleteOlder'],
  ],
  'a new table inherits the results of a dropped one with other tags': [
    ['recreateWithOtherTags'],
    namesOf(STREAMS_BY_TABLE),
  ],
  'a pipe without deletes misses the corrections that directly follow a restore': [
    ['restoreTable'],
    ['archive'],
  ],
  'a pipe needs a repair for an undone column if any table was restored before': [
    ['restoreTable'],
    ['dropColumn'],
    ['mirror'],
  ],
};
