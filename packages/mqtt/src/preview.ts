/** `POST /mqtt/preview`: what a `create source` statement would make of live messages. */
import { randomBytes } from 'node:crypto';
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  ticksPerSecond,
  type Account,
  type Precision,
} from '@tdnode/common';
import { STORED_SQL_BYTES, type MnodeService } from '@tdnode/contracts';
import { disconnectSignal, sqlParametersOf } from '@tdnode/http';
import { filterText, parseStatement, type CreateSource } from '@tdnode/sql';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { Connection } from './broker/connection.ts';
import { brokerError, brokerNamed } from './broker/endpoint.ts';
import { Decoder } from './decode/decoder.ts';
import type { Row } from './decode/row.ts';
import { withoutShare } from './decode/scope.ts';
import { PAYLOAD_BYTES_MAX, excerptOf, type Message } from './message.ts';
import type { SourceServices } from './run-source.ts';
import { LastTimes } from './store/arrival-times.ts';
import { RowPlacer } from './store/row-placer.ts';
import { writeMessages, type Outcome } from './store/write-messages.ts';

/** The rows that are shown of one message. */
const SHOWN_ROWS = 20;

/** What a preview needs. None of it is of the main thread. */
export interface PreviewServices extends SourceServices {
  readonly mnode: Pick<MnodeService, 'user'>;
}

/** Serves the request of a superuser, and returns the JSON of the response. */
export async function servePreview(
  request: FastifyRequest,
  reply: FastifyReply,
  services: PreviewServices,
): Promise<object> {
  if ((await services.mnode.user(request.user)).privilege !== 'super')
    throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
      detail: 'only a superuser may preview a source',
    });
  using account = services.data.openAccount(request.user);
  return await preview(request, disconnectSignal(reply.raw), services, account);
}

async function preview(
  request: FastifyRequest,
  disconnected: AbortSignal,
  services: SourceServices,
  account: Account,
): Promise<object> {
  const { data, clock } = services;
  const { user, searchParams: query } = request;
  const dialect = await data.dialectOf({ user, dialect: sqlParametersOf(request.url).dialect });
  const sql = new TextDecoder().decode(await request.payload.read());
  const source = parseStatement(sql, { dialect, maxSqlLength: STORED_SQL_BYTES });
  if (source.kind !== 'createSource')
    throw invalidOperation('not a source', 'a preview takes a create source statement');
  const db = source.into.db ?? query.get('db');
  if (db === null)
    throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
      detail: 'name the database after into, or in the parameter db',
    });
  const { precision } = (await data.catalog(user).requireDatabase(db)).options;
  const { messages, warning } = await listen(source, query, disconnected, services, account);
  const target = { data, db, user };
  const notes: string[] = [];
  const placer = new RowPlacer({
    target,
    clock,
    source,
    hasOldMapping: false,
    precision,
    lastTimes: new LastTimes(),
    note: (text) => void notes.push(text),
  });
  const shown = await new Decoder(source, account).decode(messages, async (decoded) => {
    await placer.place(messages, decoded, 'live');
    const { faults, siblings } = await writeMessages(target, decoded, {
      isDryRun: true,
      hasOldMapping: false,
    });
    return messages.map((message, i) => {
      const rows = decoded[i]!.filter((row) => typeof row !== 'string');
      return {
        topic: message.topic,
        payload: excerptOf(message),
        bytes: message.bytes,
        rowCount: rows.length,
        reason: faults.get(i)?.reason ?? null,
        rows: rows.slice(0, SHOWN_ROWS).map((row) => describeRow(row, precision, siblings)),
      };
    });
  });
  return { messages: shown, warning: warning ?? notes[0] ?? null };
}

async function listen(
  source: CreateSource,
  query: URLSearchParams,
  disconnected: AbortSignal,
  { brokers, clock }: SourceServices,
  account: Account,
): Promise<{ messages: Message[]; warning: string | null }> {
  const seconds = countParameter(query, 'seconds', 5, 60);
  const limit = countParameter(query, 'limit', 20, 100);
  const broker = brokerNamed(brokers(), source.broker);
  const stop = new AbortController();
  const { signal } = stop;
  disconnected.addEventListener('abort', () => stop.abort());
  const clientId = `tdnodepreview${randomBytes(5).toString('hex')}`;
  const connection = await Connection.open({
    broker,
    clientId,
    isPersistent: false,
    account,
    clock,
    signal,
  });
  const timer = setTimeout(() => stop.abort(), seconds * 1000);
  const messages: Message[] = [];
  let warning: string | null | undefined;
  let bytes = 0;
  const hasRoom = (): boolean => messages.length < limit && bytes < PAYLOAD_BYTES_MAX;
  try {
    // In a shared subscription, it would take messages away from the other members.
    const filter = filterText(withoutShare(source.topic));
    connection.subscribe(filter, source.qos, (text) => (warning = text ?? null));
    while (hasRoom()) {
      const taken = await connection.take();
      connection.acknowledge(taken);
      for (const message of taken) {
        if (message.isRetained || !hasRoom()) continue;
        messages.push({ ...message, payload: Buffer.from(message.payload) });
        bytes += message.topic.length + message.payload.length;
      }
    }
  } catch (error) {
    if (!signal.aborted) throw error;
    if (warning === undefined) throw brokerError(broker, 'it has not confirmed the subscription');
  } finally {
    clearTimeout(timer);
    await connection.close();
  }
  return { messages, warning: warning ?? null };
}

function countParameter(
  query: URLSearchParams,
  name: string,
  byDefault: number,
  max: number,
): number {
  const text = query.get(name) ?? String(byDefault);
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw invalidOperation(
    `invalid ${name}`,
    `${name} '${text}' must be a whole number from 1 to ${max}`,
  );
}

function describeRow(
  { series, fields, seconds, nanoseconds }: Row,
  precision: Precision,
  siblings: Outcome['siblings'],
): object {
  const date = new Date(seconds * 1000);
  const fraction = String(nanoseconds)
    .padStart(9, '0')
    .slice(0, Math.log10(ticksPerSecond(precision)));
  return {
    supertable: series.key.measurement,
    table: series.table,
    time: Number.isNaN(date.getTime())
      ? `${seconds} s`
      : date.toISOString().replace('000Z', `${fraction}Z`),
    tags: Object.fromEntries(series.key.tags),
    columns: Object.fromEntries(
      fields.map((field) => [
        siblings.get(field) ?? field.name,
        typeof field.value === 'bigint' ? String(field.value) : field.value,
      ]),
    ),
  };
}
