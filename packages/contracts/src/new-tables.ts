/**
 * The tables that one change creates. They stay encoded when the change is read, because the mnode
 * and the vnode keep names and tags as bytes, and a request may bring thousands of new series.
 */
import { f64, list, string, struct, type Shape } from '@tdnode/codec';
import { ByteReader, ByteWriter, type TagValue } from '@tdnode/common';
import { endOfValue } from './encoded-tags.ts';
import { skipTagValue, tagValue } from './values.ts';

/** A table to create. */
export interface NewTable {
  readonly uid: number;
  readonly name: string;
  /** One value per tag of the layout. */
  readonly tags: readonly TagValue[];
}

const decodedTables = list(struct({ uid: f64, name: string, tags: list(tagValue) }));

/** A list of tables. It is read as `EncodedTables`, a view into the input. */
export const newTables: Shape<Iterable<NewTable>> = {
  ...decodedTables,
  levelOf: () => 0,
  write: writeTables,
  read: (reader) => new EncodedTables(reader),
};

/** Iterating decodes the tables, and `rows` reads them in place. */
export class EncodedTables implements Iterable<NewTable> {
  /** The whole list. */
  readonly bytes: Uint8Array;
  readonly count: number;
  /** The highest number of tag values that a table has. */
  readonly maxTags: number;

  /** Returns the tables of a decoded change as they are, and encodes any others. */
  static of(tables: Iterable<NewTable>): EncodedTables {
    if (tables instanceof EncodedTables) return tables;
    const writer = new ByteWriter();
    writeTables(writer, tables);
    return new EncodedTables(new ByteReader(writer.view()));
  }

  /** Validates a list and moves past it. Like a shape, it reports invalid bytes to the reader. */
  constructor(reader: ByteReader) {
    const start = reader.offset;
    let maxTags = 0;
    this.count = reader.varint();
    for (let table = 0; table < this.count && reader.error === undefined; table++) {
      reader.skip(Float64Array.BYTES_PER_ELEMENT);
      reader.skipString();
      const tags = reader.varint();
      for (let i = 0; i < tags && reader.error === undefined; i++) skipTagValue(reader);
      maxTags = Math.max(maxTags, tags);
    }
    this.maxTags = maxTags;
    this.bytes = reader.bytesSince(start);
  }

  [Symbol.iterator](): Iterator<NewTable> {
    return decodedTables.read(new ByteReader(this.bytes), 0)[Symbol.iterator]();
  }

  rows(): NewTableRows {
    return new NewTableRows(this.bytes);
  }
}

/** Steps through encoded tables. Its fields describe the current one, by offsets in `bytes`. */
export class NewTableRows {
  readonly bytes: Uint8Array;
  uid = 0;
  nameFrom = 0;
  nameTo = 0;
  tagCount = 0;
  /** Where each tag value starts, and after them where the last one ends. */
  readonly tagAt: number[] = [];
  readonly #reader: ByteReader;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#reader = new ByteReader(bytes);
    this.#reader.varint();
  }

  /** A view of the name's exact bytes. */
  get name(): Uint8Array {
    return this.bytes.subarray(this.nameFrom, this.nameTo);
  }

  /** Moves to the next table. Returns false if there is none. */
  next(): boolean {
    const reader = this.#reader;
    if (reader.remaining === 0) return false;
    this.uid = reader.f64();
    const nameBytes = reader.varint();
    this.nameFrom = reader.offset;
    this.nameTo = this.nameFrom + nameBytes;
    reader.skip(nameBytes);
    this.tagCount = reader.varint();
    let at = reader.offset;
    for (let i = 0; i < this.tagCount; i++) {
      this.tagAt[i] = at;
      at = endOfValue(this.bytes, at);
    }
    this.tagAt[this.tagCount] = at;
    reader.skip(at - reader.offset);
    return true;
  }
}

function writeTables(writer: ByteWriter, tables: Iterable<NewTable>): void {
  if (tables instanceof EncodedTables) writer.bytes(tables.bytes);
  else decodedTables.write(writer, [...tables], 0);
}
