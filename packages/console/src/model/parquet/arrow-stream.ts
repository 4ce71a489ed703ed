/** Reads the Arrow IPC stream of a REST response, one record batch at a time. Pure. */
import type { WrittenColumn } from '@tdnode/parquet';
import { columnOfField, readCells } from './arrow-columns.ts';
import type { CellBatch, TypedResult } from './cell-batch.ts';
import { FlatTable } from './flat-table.ts';

/** The field slots of Arrow's format/Message.fbs and Schema.fbs. */
const Message = { header: 2, bodyBytes: 3 } as const;
const Schema = { fields: 1 } as const;
const RecordBatch = { rows: 0, buffers: 2 } as const;

/** A message begins with `u32 0xffffffff` and the `i32` length of its metadata. */
const PREFIX_BYTES = 8;
const LENGTH_AT = 4;

interface ArrowMessage {
  readonly header: FlatTable;
  readonly body: ArrayBuffer;
}

/** Cuts chunks of any sizes into messages. */
class MessageReader {
  readonly #chunks: AsyncIterator<Uint8Array, void>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(chunks: AsyncIterable<Uint8Array, void>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Undefined at the marker that ends a complete stream. Throws if the bytes end before it. */
  async next(): Promise<ArrowMessage | undefined> {
    const prefix = await this.#take(PREFIX_BYTES);
    const length = new DataView(prefix.buffer).getInt32(LENGTH_AT, true);
    if (length === 0) return undefined;
    const metadata = FlatTable.rootOf(await this.#take(length));
    const body = await this.#take(metadata.long(Message.bodyBytes));
    return { header: metadata.table(Message.header), body: body.buffer };
  }

  async #take(length: number): Promise<Uint8Array<ArrayBuffer>> {
    const bytes = new Uint8Array(length);
    let filled = 0;
    while (filled < length) {
      if (this.#rest.length === 0) this.#rest = await this.#nextChunk();
      const part = this.#rest.subarray(0, length - filled);
      bytes.set(part, filled);
      filled += part.length;
      this.#rest = this.#rest.subarray(part.length);
    }
    return bytes;
  }

  async #nextChunk(): Promise<Uint8Array> {
    const chunk = await this.#chunks.next();
    if (chunk.done === true) throw new Error('the response was truncated');
    return chunk.value;
  }
}

function batchOf({ header, body }: ArrowMessage, columns: readonly WrittenColumn[]): CellBatch {
  const rows = header.long(RecordBatch.rows);
  const places = header.pairs(RecordBatch.buffers);
  const nextBuffer = (): ArrayBuffer => {
    const [offset, length] = places.shift()!;
    return body.slice(offset, offset + length);
  };
  return { rows, cells: columns.map(({ type }) => readCells(type, rows, nextBuffer)) };
}

async function* batchesOf(
  messages: MessageReader,
  columns: readonly WrittenColumn[],
): AsyncGenerator<CellBatch> {
  for (;;) {
    const message = await messages.next();
    if (message === undefined) return;
    yield batchOf(message, columns);
  }
}

/** Resolves once the schema has arrived. Reading the batches throws if the stream is incomplete. */
export async function readArrow(chunks: AsyncIterable<Uint8Array, void>): Promise<TypedResult> {
  const messages = new MessageReader(chunks);
  const schema = await messages.next();
  if (schema === undefined) throw new Error('the response has no columns');
  const columns = schema.header.tables(Schema.fields).map(columnOfField);
  return { columns, batches: batchesOf(messages, columns) };
}
