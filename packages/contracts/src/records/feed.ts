/** Records about the change feed of a database: its topics, its retention, and how far each reader is. */
import { string, struct, variant } from '@tdnode/codec';
import { feedProgress, topicFields } from '../services/feed.ts';
import { feedKeep } from '../values.ts';

/** A consumer group, or with an empty topic the continuous query whose uid is `reader`. */
const readerKey = { db: string, topic: string, reader: string };

/** By kind. */
export const feedRecords = {
  putTopic: variant(45, { db: string, topic: struct(topicFields) }),
  dropTopic: variant(46, { db: string, name: string }),
  /** Creates the reader if it is new. The offsets of other vgroups stay. */
  putOffsets: variant(47, { ...readerKey, ...feedProgress }),
  dropReader: variant(48, readerKey),
  /** A limit of 0 means the one in taos.cfg. */
  setFeedKeep: variant(49, { db: string, keep: feedKeep }),
};
