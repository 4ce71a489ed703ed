import { isUtf8 } from 'node:buffer';
import type { Account, Claim } from '@tdnode/common';
import type { CreateSource } from '@tdnode/sql';
import { PAYLOAD_BYTES_MAX, type Message } from '../message.ts';
import { Columns } from './columns.ts';
import { isContainer, isLong, isObject, parseExactJson, valueAt } from './json.ts';
import { LineReader } from './lines.ts';
import { mergePoints } from './merge-points.ts';
import { MessageError, checkRowCount, reasonOf, type Decoded, type Row } from './row.ts';
import { required } from './scope.ts';
import { SeriesFinder, type Topic } from './series-finder.ts';
import { readTime } from './time.ts';

/** An estimate of the memory of decoded rows: for each message, and for each byte of its payload. */
const MESSAGE_BYTES = 512;
const BYTES_PER_BYTE = 16;
const SPARKPLUG_TOPIC = /^spBv1\.0\/[^/]+\/[ND](?:BIRTH|DATA|DEATH|CMD)\//;
const SPARKPLUG = 'Sparkplug B is not supported: let the gateway or the broker publish JSON';

/** Turns messages into rows, as one `create source` statement says. */
export class Decoder {
  readonly #source: CreateSource;
  readonly #series: SeriesFinder;
  readonly #columns: Columns;
  readonly #lines: LineReader | undefined;
  readonly #claim: Claim;

  constructor(source: CreateSource, account: Account, hasOldMapping = false) {
    const { format, precision = 'ns' } = source;
    this.#source = source;
    this.#series = new SeriesFinder(source);
    this.#columns = new Columns(source, hasOldMapping);
    this.#lines = format === 'line' ? new LineReader(precision, account) : undefined;
    this.#claim = account.forcedClaim();
  }

  /** The rows of each message. The account is charged for them until `release`. */
  decode(messages: readonly Message[]): Decoded[] {
    let bytes = this.#series.heldBytes;
    for (const { payload } of messages) bytes += MESSAGE_BYTES + BYTES_PER_BYTE * payload.length;
    this.#claim.set(bytes);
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

  release(): void {
    this.#claim.set(this.#series.heldBytes);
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
    return value.map((one) =>
      isObject(one) ? this.#row(topic, one) : 'an element of the array is not an object',
    );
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
