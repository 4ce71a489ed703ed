import { isUtf8 } from 'node:buffer';
import { InputClaim, type Account, type Claim } from '@tdnode/common';
import type { CreateSource } from '@tdnode/sql';
import { PAYLOAD_BYTES_MAX, type Message } from '../message.ts';
import { Columns } from './columns.ts';
import { isContainer, isLong, isObject, parseExactJson, valueAt } from './json.ts';
import { LineReader } from './lines.ts';
import { mayShareTimes, mergePoints } from './merge-points.ts';
import { MessageError, ROWS_MAX, checkRowCount, reasonOf, type Decoded, type Row } from './row.ts';
import { required } from './scope.ts';
import { SeriesFinder, type Topic } from './series-finder.ts';
import { readTime } from './time.ts';

/** An estimate of the memory of decoded rows: for each message, each further value, and each byte. */
const MESSAGE_BYTES = 512;
const VALUE_BYTES = 384;
const BYTES_PER_BYTE = 8;
const COMMA = 0x2c;
const NEWLINE = 0x0a;
const SPARKPLUG_TOPIC = /^spBv1\.0\/[^/]+\/[ND](?:BIRTH|DATA|DEATH|CMD)\//;
const SPARKPLUG = 'Sparkplug B is not supported: let the gateway or the broker publish JSON';

/** Turns messages into rows, as one `create source` statement says. */
export class Decoder {
  readonly #source: CreateSource;
  readonly #series: SeriesFinder;
  readonly #columns: Columns;
  readonly #lines: LineReader | undefined;
  readonly #seriesMemory: Claim;
  readonly #rowMemory: InputClaim;

  constructor(source: CreateSource, account: Account, hasOldMapping = false) {
    const { format, precision = 'ns' } = source;
    this.#source = source;
    this.#series = new SeriesFinder(source);
    this.#columns = new Columns(source, hasOldMapping);
    this.#lines = format === 'line' ? new LineReader(precision, account) : undefined;
    this.#seriesMemory = account.forcedClaim();
    this.#rowMemory = new InputClaim(account);
  }

  /** Waits for memory, and passes the rows of each message to `use`, which must not keep them. */
  decode<T>(messages: readonly Message[], use: (decoded: Decoded[]) => Promise<T>): Promise<T> {
    const bytes = messages.reduce((sum, { payload }) => sum + decodedBytes(payload), 0);
    return this.#rowMemory.run(bytes, () => {
      const decoded = this.#decodeAll(messages);
      this.#seriesMemory.set(this.#series.heldBytes);
      return use(decoded);
    });
  }

  #decodeAll(messages: readonly Message[]): Decoded[] {
    return messages.map((message) => {
      try {
        return this.#rowsOf(message);
      } catch (error) {
        const reason = reasonOf(error);
        const isSparkplug = SPARKPLUG_TOPIC.test(message.topic);
        return [isSparkplug ? `${SPARKPLUG} (${reason})` : reason];
      }
    });
  }

  #rowsOf(message: Message): Decoded {
    const topic = this.#series.topic(message.topic);
    const text = textOf(message);
    if (this.#lines !== undefined)
      return this.#lines.read(Buffer.from(text), (sent) => this.#series.ofLine(topic, sent));
    if (this.#source.format === 'value')
      return [this.#row(topic, { value: bareValue(text) }, text)];
    const value = parseExactJson(text);
    if (this.#source.rows !== undefined) return this.#points(topic, value, this.#source.rows);
    if (!Array.isArray(value)) return [this.#row(topic, isContainer(value) ? value : { value })];
    checkRowCount(value.length);
    const rows = value.map((one) =>
      isObject(one) ? this.#row(topic, one) : 'an element of the array is not an object',
    );
    return mayShareTimes(rows) ? mergePoints(rows) : rows;
  }

  /** The elements of the array at `path`, in one envelope or in each of an array of them. */
  #points(topic: Topic, parsed: unknown, path: string): Decoded {
    const envelopes: unknown[] = Array.isArray(parsed) ? parsed : [parsed];
    const arrays = envelopes.map((envelope): unknown[] => {
      const array = valueAt(envelope, path);
      if (Array.isArray(array)) return array;
      throw new MessageError(
        `field "${path}" is ${array === undefined ? 'missing' : 'not an array'}`,
      );
    });
    const count = arrays.reduce((sum, { length }) => sum + length, 0);
    // A gateway sends an empty array when nothing has changed.
    if (count > 0) checkRowCount(count);
    const points = arrays.flatMap((array, i) =>
      array.map((value) =>
        this.#row(topic, isContainer(value) ? value : { value }, undefined, envelopes[i]),
      ),
    );
    return mergePoints(points);
  }

  #row(topic: Topic, parsed: unknown, text?: string, envelope?: unknown): Row | string {
    const scope = { levels: topic.levels, fields: parsed, envelope };
    const { time } = this.#source;
    try {
      const series = this.#series.ofFields(topic, scope);
      const fields = this.#columns.read(scope, series);
      const row = { series, fields, text, seconds: NaN, nanoseconds: 0, repeat: undefined };
      if (time !== undefined) readTime(required(scope, time.path), time, row);
      return row;
    } catch (error) {
      return reasonOf(error);
    }
  }
}

/** In every format, each further field or row follows a comma or a line break. */
function decodedBytes(payload: Buffer): number {
  let values = 0;
  for (let i = 0; i < payload.length; i++)
    if (payload[i] === COMMA || payload[i] === NEWLINE) values++;
  return MESSAGE_BYTES + Math.min(values, ROWS_MAX) * VALUE_BYTES + payload.length * BYTES_PER_BYTE;
}

/** Without a byte order mark, surrounding white space, or the NUL that ends a string in C. */
function textOf({ payload, bytes }: Message): string {
  if (bytes > PAYLOAD_BYTES_MAX)
    throw new MessageError(`the payload has ${bytes} bytes, and ${PAYLOAD_BYTES_MAX} are allowed`);
  if (payload.length < bytes)
    throw new MessageError(`with its properties, the message exceeds ${PAYLOAD_BYTES_MAX} bytes`);
  const text = payload.toString('utf8', 0, payload[bytes - 1] === 0 ? bytes - 1 : bytes).trim();
  if (text.includes('\ufffd') && !isUtf8(payload))
    throw new MessageError('the payload is not valid UTF-8');
  if (text === '') throw new MessageError('the payload is empty');
  return text;
}

function bareValue(text: string): string | number | bigint | boolean {
  if (/^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(text))
    return isLong(text) ? BigInt(text) : Number(text);
  // A failing sensor's first message must not make its column a string column.
  if (/^[+-]?(?:nan|inf|infinity)$/i.test(text))
    throw new MessageError(`${text} is not a finite number`);
  return /^(?:true|false)$/i.test(text) ? text.toLowerCase() === 'true' : text;
}
