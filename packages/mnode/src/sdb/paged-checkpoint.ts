/** Format 2 of the checkpoint, which names the pages of each directory. See docs/internals/formats/mnode.md. */
import { ByteWriter, type ByteReader, type Steps } from '@tdnode/common';
import { decodeRecord, type Dropped, type FillMark, type SdbRecord } from '@tdnode/contracts';
import { DROPPED_NUMBERS, DroppedObjects } from '../pages/dropped-objects.ts';
import { decodePage, encodePage, encodedBytesOf } from '../pages/page-codec.ts';
import type { Page } from '../pages/page.ts';
import type { GroupDefinition, Owner } from '../pages/table-groups.ts';
import { TABLE_NUMBERS, TableIndex } from '../pages/table-index.ts';
import { definitionsOf, encodeNextIds } from './checkpoint-format.ts';
import type { Directory } from './db-state.ts';
import {
  adoptDirectory,
  droppedRecordWith,
  freezeDirectory,
  type FrozenDirectory,
} from './directory.ts';
import { FrozenRecords } from './frozen-records.ts';
import type { PageFile, PageReader, StoredPages } from './page-files.ts';
import type { SdbState } from './state.ts';
import { detailRecords } from './table-details.ts';

/** The stored number of an owner is its position here. The tables of a stage belong to nobody. */
const OWNERS: readonly Owner[] = ['nobody', 'catalog', 'dropped'];
/** In place of the number of a file, for a page that is in the checkpoint itself. */
const INLINE = 0;

/** The state at one moment. */
export interface PagedBody {
  readonly pages: readonly Page[];
  /** Returns the body of the file, in pieces. It includes the pages that are not among `stored`. */
  readonly encode: (stored: StoredPages) => Steps<Uint8Array[]>;
}

/** The directory of a database or, with an id, of a dropped one. */
interface NamedDirectory extends FrozenDirectory {
  readonly name: string;
  readonly droppedId: number;
  readonly fill: FillMark;
}

/** Takes the state as it is now. */
export function pagedBodyOf(state: SdbState): PagedBody {
  const nextIds = encodeNextIds(state);
  const droppedDatabases = Array.from(state.dropped.values(), (entry) => {
    const contents = state.droppedContents.get(entry.id)!;
    return droppedRecordWith('', entry, [detailRecords(entry.name, contents)]);
  });
  const records = new FrozenRecords(definitionsOf(state, droppedDatabases));
  const directories: NamedDirectory[] = [];
  for (const db of state.dbs.values()) {
    const fill = { room: db.room, current: db.current };
    directories.push({ name: db.name, droppedId: 0, fill, ...freezeDirectory(db) });
  }
  for (const [droppedId, directory] of state.droppedContents) {
    // A dropped database has its fill mark among its records.
    const fill = { room: 0, current: 0 };
    directories.push({ name: '', droppedId, fill, ...freezeDirectory(directory) });
  }
  return {
    pages: directories.flatMap(({ tables, dropped }) => [...tables.pages, ...dropped.pages]),
    *encode(stored) {
      const definitions = yield* records.encode();
      const writer = new ByteWriter(4096);
      writeFiles(writer, stored.files);
      writer.varint(directories.length);
      for (const directory of directories) yield* writeDirectory(writer, directory, stored);
      return [nextIds, ...definitions, writer.view()];
    },
  };
}

function droppedRecordsOf(entries: ReadonlyMap<number, Dropped>): SdbRecord[] {
  return Array.from(entries.values(), (dropped) => ({ kind: 'putDropped', db: '', dropped }));
}

function writeFiles(writer: ByteWriter, files: readonly PageFile[]): void {
  writer.varint(files.length);
  for (const { name, size, crc } of files) {
    writer.string(name);
    writer.u32(size);
    writer.u32(crc);
  }
}

function* writeDirectory(
  writer: ByteWriter,
  { name, droppedId, fill, tables, dropped }: NamedDirectory,
  stored: StoredPages,
): Steps<void> {
  writer.string(name);
  writer.f64(droppedId);
  writer.u32(fill.room);
  writer.u16(fill.current);
  writer.varint(tables.groups.length);
  for (const group of tables.groups) {
    writer.u8(Math.max(0, OWNERS.indexOf(group?.owner ?? 'nobody')));
    writer.f64(group?.supertableUid ?? 0);
  }
  writePages(writer, tables.pages, stored);
  for (const piece of yield* new FrozenRecords(droppedRecordsOf(dropped.others)).encode())
    writer.bytes(piece);
  writePages(writer, dropped.pages, stored);
}

function writePages(writer: ByteWriter, pages: readonly Page[], stored: StoredPages): void {
  writer.varint(pages.length);
  for (const page of pages) {
    writer.varint(page.rows);
    writer.varint(encodedBytesOf(page));
    const place = stored.places.get(page);
    if (place === undefined) {
      writer.varint(INLINE);
      for (const part of encodePage(page)) writer.bytes(part);
      continue;
    }
    writer.varint(stored.files.indexOf(place.file) + 1);
    writer.u32(place.offset);
    writer.u32(place.crc);
  }
}

/** Reads what follows the records. The caller checks the reader for an error. Throws CorruptionError. */
export function* readDirectories(
  reader: ByteReader,
  state: SdbState,
  pages: PageReader,
): Steps<void> {
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--)
    pages.addFile({ name: reader.string(), size: reader.u32(), crc: reader.u32() });
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--) {
    const db = state.dbs.get(reader.string());
    const droppedId = reader.f64();
    const fill = { room: reader.u32(), current: reader.u16() };
    const directory = yield* readDirectory(reader, pages);
    if (reader.error !== undefined) return;
    const ofDropped = state.droppedContents.get(droppedId);
    if (ofDropped !== undefined) Object.assign(ofDropped, directory);
    else if (db === undefined) reader.fail('tables of an unknown database');
    else adoptDirectory(Object.assign(db, fill), directory);
  }
}

function* readDirectory(reader: ByteReader, files: PageReader): Steps<Directory> {
  const groups: GroupDefinition[] = [];
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--)
    groups.push({ owner: OWNERS[reader.u8()]!, supertableUid: reader.f64() });
  const tablePages = yield* readPages(reader, TABLE_NUMBERS, files);
  const tables = yield* TableIndex.load({ groups, pages: tablePages });
  const others = new Map<number, Dropped>();
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--) {
    // A copy, so that the entry does not keep the whole file in memory.
    const record = decodeRecord(reader.bytes(reader.varint()).slice());
    if (record.kind === 'putDropped') others.set(record.dropped.id, record.dropped);
    else reader.fail(`a record ${record.kind} among the dropped objects`);
  }
  const droppedPages = yield* readPages(reader, DROPPED_NUMBERS, files);
  const dropped = yield* DroppedObjects.load({ others, pages: droppedPages });
  return { tables, dropped };
}

function* readPages(reader: ByteReader, width: number, files: PageReader): Steps<Page[]> {
  const pages: Page[] = [];
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--) {
    const rows = reader.varint();
    const length = reader.varint();
    const file = reader.varint();
    const decode = (buffer: ArrayBuffer): Page => decodePage(buffer, width, rows);
    if (file === INLINE) pages.push(decode(reader.bytes(length).slice().buffer));
    else
      pages.push(files.read(file - 1, { offset: reader.u32(), crc: reader.u32(), length }, decode));
    yield;
  }
  return pages;
}
