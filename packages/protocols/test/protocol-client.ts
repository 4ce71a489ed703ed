/** A client of the protocols on the REST port, with just enough protobuf for Prometheus. */
import type { ServerClient } from '@tdnode/testkit';
import { PbfReader, PbfWriter } from 'pbf';
import { compressSync, uncompressSync } from 'snappy';
import { expect } from 'vitest';

/** A sample's value that stands for Prometheus' staleness marker. */
export const STALE = 'stale';
const STALE_BITS = 0x7ff0000000000002n;

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [value: number | typeof STALE, ms: number];

/** A series of remote write. `extra` are the numbers of fields that get an empty message: exemplars or histograms. */
export interface Series {
  readonly labels: Labels;
  readonly samples: readonly Sample[];
  readonly extra?: readonly number[];
}

/** A response. */
export interface Reply {
  readonly status: number;
  readonly headers: Headers;
  readonly bytes: Buffer;
  readonly text: string;
}

function message(write: (writer: PbfWriter) => void): Uint8Array {
  const writer = new PbfWriter();
  write(writer);
  return writer.finish();
}

function writeSamples(writer: PbfWriter, { samples, extra = [] }: Series): void {
  for (const [value, ms] of samples) {
    const bytes = Buffer.alloc(9, 0x09);
    if (value === STALE) bytes.writeBigUInt64LE(STALE_BITS, 1);
    else bytes.writeDoubleLE(value, 1);
    writer.writeBytesField(
      2,
      Buffer.concat([bytes, message((time) => time.writeVarintField(2, ms))]),
    );
  }
  for (const field of extra) writer.writeBytesField(field, new Uint8Array(0));
}

function version1(all: readonly Series[]): Uint8Array {
  const label = ([name, value]: [string, string]): Uint8Array =>
    message((writer) => {
      writer.writeStringField(1, name);
      writer.writeStringField(2, value);
    });
  const one = (series: Series): Uint8Array =>
    message((writer) => {
      for (const pair of Object.entries(series.labels)) writer.writeBytesField(1, label(pair));
      writeSamples(writer, series);
    });
  return message((writer) => all.forEach((series) => writer.writeBytesField(1, one(series))));
}

function version2(all: readonly Series[]): Uint8Array {
  const symbols = [...new Set(['', ...all.flatMap(({ labels }) => Object.entries(labels).flat())])];
  const one = (series: Series): Uint8Array =>
    message((writer) => {
      writer.writePackedVarint(
        1,
        Object.entries(series.labels)
          .flat()
          .map((text) => symbols.indexOf(text)),
      );
      writeSamples(writer, series);
    });
  return message((writer) => {
    for (const series of all) writer.writeBytesField(5, one(series));
    for (const symbol of symbols) writer.writeStringField(4, symbol);
  });
}

/** The body of a remote write. */
export function writeRequestOf(version: 1 | 2, series: readonly Series[]): Buffer {
  return compressSync(Buffer.from(version === 1 ? version1(series) : version2(series)));
}

/** The messages, strings or eight-byte values with this field number. */
function fieldsOf(bytes: Uint8Array, wanted: number): Buffer[] {
  const reader = new PbfReader(bytes);
  const found: Buffer[] = [];
  for (let field = reader.nextField(); field !== 0; field = reader.nextField())
    if (field === wanted)
      found.push(
        Buffer.from(
          reader.type === 1 ? bytes.subarray(reader.pos, reader.pos + 8) : reader.readBytes(),
        ),
      );
  return found;
}

/** Talks to one server as one user. */
export class ProtocolClient {
  readonly #server: ServerClient;
  readonly #authorization: string;

  constructor(server: ServerClient, login = 'root:taosdata') {
    this.#server = server;
    this.#authorization = `Basic ${btoa(login)}`;
  }

  async post(path: string, body: string | Uint8Array, headers: Labels = {}): Promise<Reply> {
    const init = {
      method: 'POST',
      body: Buffer.from(body),
      headers: { authorization: this.#authorization, ...headers },
    };
    const response = await fetch(this.#server.rest + path, init);
    const bytes = Buffer.from(await response.arrayBuffer());
    return { status: response.status, headers: response.headers, bytes, text: bytes.toString() };
  }

  /** Runs statements, and returns the rows of the last. */
  async sql(...statements: readonly string[]): Promise<unknown[][]> {
    let rows: unknown[][] = [];
    for (const statement of statements) {
      const { text, headers } = await this.post('/rest/sqlt', statement);
      const result = JSON.parse(text);
      expect(result.status, `${statement}: ${result.desc}: ${headers.get('x-taos-detail')}`).toBe(
        'succ',
      );
      rows = result.data;
    }
    return rows;
  }

  /** Writes lines with timestamps in seconds; returns `line: reason` for those that are refused. */
  async write(
    db: string,
    lines: readonly string[],
    parameters = '&precision=s',
  ): Promise<string[]> {
    const { status, text } = await this.post(`/write?db=${db}${parameters}`, lines.join('\n'));
    if (status === 204) return [];
    expect(status, text).toBe(400);
    return JSON.parse(text).refused.map(({ line, reason }) => `${line}: ${reason}`);
  }

  /** The result of one InfluxQL statement. */
  async influx(db: string, q: string, epoch = 's') {
    return JSON.parse(
      (await this.post('/query', String(new URLSearchParams({ db, q, epoch })))).text,
    ).results[0];
  }

  remoteWrite(db: string, version: 1 | 2, ...series: readonly Series[]): Promise<Reply> {
    const type =
      version === 1
        ? 'application/x-protobuf'
        : 'application/x-protobuf;proto=io.prometheus.write.v2.Request';
    return this.post(`/api/v1/write?db=${db}`, writeRequestOf(version, series), {
      'content-type': type,
      'content-encoding': 'snappy',
    });
  }

  /** The labels and values of the series that match, or the status of a refusal. */
  async remoteRead(db: string, ...matchers: readonly (readonly [string, string, string])[]) {
    const matcher = ([name, operator, value]: readonly [string, string, string]): Uint8Array =>
      message((writer) => {
        writer.writeVarintField(1, ['=', '!=', '=~', '!~'].indexOf(operator));
        writer.writeStringField(2, name);
        writer.writeStringField(3, value);
      });
    const query = message((writer) => {
      writer.writeVarintField(2, 2 ** 62);
      for (const one of matchers) writer.writeBytesField(3, matcher(one));
    });
    const body = compressSync(Buffer.from(message((writer) => writer.writeBytesField(1, query))));
    const { status, bytes } = await this.post(`/api/v1/read?db=${db}`, body, {
      'content-encoding': 'snappy',
    });
    if (status !== 200) return status;
    return fieldsOf(fieldsOf(uncompressSync(bytes) as Buffer, 1)[0]!, 1).map((series) => ({
      labels: Object.fromEntries(
        fieldsOf(series, 1).map((label) => [
          String(fieldsOf(label, 1)),
          String(fieldsOf(label, 2)),
        ]),
      ),
      values: fieldsOf(series, 2).map((sample) => {
        const value = fieldsOf(sample, 1)[0]!;
        return value.readBigUInt64LE() === STALE_BITS ? STALE : value.readDoubleLE();
      }),
    }));
  }
}
