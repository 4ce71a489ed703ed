/** The messages of a subscription as JSON lines or Server-Sent Events. Page: docs/connect/subscribe.md. */
import {
  SqlType,
  TABLE_NAME_MAX,
  encodeBatch,
  isTimeSliceOver,
  yieldToEventLoop,
  systemClock,
  type Batch,
  type TaosError,
} from '@tdnode/common';
import type { SqlResultColumn, FeedMessage, Subscription } from '@tdnode/coordinator';
import { acceptsType } from '../requests/accept.ts';
import { RowEncoder } from '../formats/json/row-encoder.ts';
import type { TimeOptions } from '../formats/row-format.ts';
import type { StreamParameters } from './parameters.ts';

type MessageType = 'start' | 'rows' | 'idle' | 'failure';

const TABLE_COLUMN: SqlResultColumn = {
  name: 'tbname',
  type: SqlType.BINARY,
  bytes: TABLE_NAME_MAX,
};
/** Rows are encoded in pieces of this size, so a slow client never has a whole message buffered as text. */
const PIECE_BYTES = 32 * 1024;
/** Shared by all streams of the thread; each piece is copied out before anything else runs. */
const scratch = Buffer.allocUnsafeSlow(PIECE_BYTES);

/** Encodes the messages of one response. */
export class StreamMessages {
  readonly contentType: string;
  readonly #isEvents: boolean;
  readonly #times: TimeOptions;
  readonly #values: StreamParameters['values'];

  constructor(accept: string | undefined, times: TimeOptions, values: StreamParameters['values']) {
    this.#isEvents = acceptsType(accept, 'text/event-stream');
    this.contentType = this.#isEvents ? 'text/event-stream' : 'application/x-ndjson';
    this.#times = times;
    this.#values = values;
  }

  /** The first message: the starting token and, unless they differ by table, the columns. */
  start({ head, token }: Subscription): string {
    const members = head && {
      precision: head.precision,
      ...headOf(head.hasTables ? [...head.columns, TABLE_COLUMN] : head.columns),
    };
    return this.#whole('start', token, { ...members });
  }

  /** The keep-alive message. */
  idle(token: string): string {
    return this.#whole('idle', token, {});
  }

  /** The last message. It has no token, so the one before it stays valid. */
  failure({ code, message, detail }: TaosError): string {
    return this.#whole('failure', undefined, { code, desc: message, detail });
  }

  /** One message of rows, in pieces. */
  async *rows(message: FeedMessage, token: string): AsyncGenerator<string | Uint8Array> {
    const { topic, db, source, precision, tables, batch } = message;
    const { rows } = batch;
    const columns = tables === undefined ? message.columns : [...message.columns, TABLE_COLUMN];
    const whole: Batch =
      tables === undefined ? batch : { rows, columns: [...batch.columns, tables] };
    const members = { topic, db, source, precision, ...headOf(columns) };
    if (this.#values === 'batch') {
      const encoded = Buffer.from(encodeBatch(whole).buffer).toString('base64');
      yield this.#whole('rows', token, { ...members, batch: encoded, rows });
      return;
    }
    yield `${this.#opening('rows', token, members)},"data":[`;
    const encoder = new RowEncoder(columns, precision, this.#times);
    const hasJson = columns.some(({ type }) => type === SqlType.JSON);
    for (encoder.begin(whole); encoder.hasMore(rows);) {
      const need = encoder.nextRowBytes();
      const buffer = need > scratch.length ? Buffer.allocUnsafeSlow(need) : scratch;
      const piece = Buffer.from(buffer.subarray(0, encoder.encode(buffer, 0, rows)));
      yield hasJson ? withoutLineEnds(piece) : piece;
      if (isTimeSliceOver(systemClock.monotonic())) await yieldToEventLoop();
    }
    yield `],"rows":${rows}${this.#closing()}`;
  }

  #whole(type: MessageType, token: string | undefined, members: object): string {
    return this.#opening(type, token, members) + this.#closing();
  }

  /** A message up to its closing brace. Rows are unnamed events, which `EventSource.onmessage` receives. */
  #opening(type: MessageType, token: string | undefined, members: object): string {
    const json = JSON.stringify({ type, token, ...members }).slice(0, -1);
    if (!this.#isEvents) return json;
    const name = type === 'rows' ? '' : `event: ${type}\n`;
    return `${name}${token === undefined ? '' : `id: ${token}\n`}data: ${json}`;
  }

  #closing(): string {
    return this.#isEvents ? '}\n\n' : '}\n';
  }
}

function headOf(columns: readonly SqlResultColumn[]): object {
  return {
    head: columns.map(({ name }) => name),
    column_meta: columns.map(({ name, type, bytes }) => [name, type, bytes]),
  };
}

/** JSON values are copied verbatim. A line end in one can only be white space, but it would end the message. */
function withoutLineEnds(json: Uint8Array): Uint8Array {
  return json.filter((byte) => byte !== 10 && byte !== 13);
}
