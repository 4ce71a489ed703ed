/** The changes in a vgroup's feed other than written rows. See docs/internals/protocols/feed.md. */
import { bool, count, f64, string, union, variant, type TypeOf } from '@tdnode/codec';

const table = {
  /** The offset of the record that made the change. */
  offset: f64,
  /** The table or supertable. */
  uid: f64,
  /** Its name at the time of reading; empty if the vnode no longer has it. */
  name: string,
};

/**
 * An event names what has changed. Tag values and schemas are read from the catalog, since rows too
 * have those of the time of reading. An event may restate what is already so.
 */
export const feedEvent = union({
  created: variant(0, table),
  /** Also precedes the first use of a supertable or normal table. */
  schemaChanged: variant(1, { ...table, version: count }),
  tagChanged: variant(2, { ...table, colId: count }),
  /**
   * The rows with stored times in `[from, to]`; for a supertable, of all its child tables. A
   * retraction is a continuous query's removal of a result.
   */
  deleted: variant(3, { ...table, from: f64, to: f64, isRetraction: bool }),
  /** Its rows are hidden until it is undropped or purged. */
  dropped: variant(4, table),
  undropped: variant(5, table),
  purged: variant(6, table),
  /** The vgroup began with the tables of a backup, whose rows are in no record. */
  restored: variant(7, { offset: f64 }),
  renamed: variant(8, table, { since: 37 }),
  /** For `withIds`: the response lacks rows of this table, which has been purged since. */
  unreadable: variant(9, table, { since: 37 }),
  /** The drop of a column or tag was undone. Its values are in no record. */
  columnReturned: variant(10, table, { since: 39 }),
});
export type FeedEvent = TypeOf<typeof feedEvent>;
