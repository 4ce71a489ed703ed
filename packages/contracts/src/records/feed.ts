/**
 * Records about the change feed of a database: its topics, its retention, and the offsets of its
 * readers.
 */
import { string, struct, variant } from '@tdnode/codec';
import { storedFeedOffsets } from '../services/feed-position.ts';
import { feedProgress, topicFields } from '../services/feed.ts';
import { feedKeep } from '../values.ts';

/**
 * Identifies a consumer group or, if `topic` is empty, the continuous query whose uid is `reader`.
 */
const readerKey = { db: string, topic: string, reader: string };

/** The change feed variants of `sdbRecord`. */
export const feedRecords = {
  putTopic: variant(45, { db: string, topic: struct(topicFields) }),
  dropTopic: variant(46, { db: string, name: string }),
  /** Creates the reader if it is new. The offsets of other vgroups are unchanged. */
  putOffsets: variant(47, { ...readerKey, ...feedProgress, offsets: storedFeedOffsets }),
  dropReader: variant(48, readerKey),
  /** A limit of 0 means the one in taos.cfg. */
  setFeedKeep: variant(49, { db: string, keep: feedKeep }),
};
