/** The records of alert rules, series and notifications, and their bytes after the kind. Page: docs/format/mnode.md. */
import type { ByteReader, ByteWriter, SqlDialect } from '@tdnode/common';
import type { AlertMessage, AlertOrigin, AlertRule, AlertSeries } from './alert-state.ts';
import { readMany } from './record-fields.ts';

/** Only the first two name a database, so only rules reach its backups. */
export type AlertRecord =
  | { readonly kind: 'putAlert'; readonly db: string; readonly rule: AlertRule }
  | { readonly kind: 'dropAlert'; readonly db: string; readonly name: string }
  | {
      readonly kind: 'changeAlertSeries';
      readonly origin: AlertOrigin;
      readonly put: readonly AlertSeries[];
      /** Labels. */
      readonly removed: readonly string[];
    }
  | {
      readonly kind: 'queueAlertMessage';
      readonly targets: readonly string[];
      readonly message: AlertMessage;
    }
  /** Removes the oldest messages of a target. */
  | { readonly kind: 'trimAlertMessages'; readonly target: string; readonly count: number };

/** Their numbers on disk. */
export const AlertKind = {
  putAlert: 51,
  dropAlert: 52,
  changeAlertSeries: 53,
  queueAlertMessage: 54,
  trimAlertMessages: 55,
} as const satisfies { readonly [K in AlertRecord['kind']]: number };

/** Whether a record is about alerts. */
export function isAlertRecord(record: { readonly kind: string }): record is AlertRecord {
  return record.kind in AlertKind;
}

/** Appends the record's fields. */
export function writeAlertRecord(writer: ByteWriter, record: AlertRecord): void {
  switch (record.kind) {
    case 'putAlert': {
      const { name, user, sessionDb, timezone, sql, uid, created, intervalMs, forMs } = record.rule;
      for (const text of [record.db, name, user, sessionDb, timezone, sql]) writer.string(text);
      for (const number of [uid, created, intervalMs, forMs]) writer.f64(number);
      writer.u8(record.rule.dialect);
      return writeTexts(writer, record.rule.targets);
    }
    case 'dropAlert':
      writer.string(record.db);
      return writer.string(record.name);
    case 'changeAlertSeries':
      writer.string(record.origin.name);
      writer.f64(record.origin.uid);
      writeTexts(writer, record.origin.targets);
      writer.string(record.origin.annotations);
      writer.varint(record.put.length);
      for (const { labels, values, activeSince, firedAt } of record.put)
        writeAlert(writer, [labels, values], [activeSince, firedAt]);
      return writeTexts(writer, record.removed);
    case 'queueAlertMessage':
      writeTexts(writer, record.targets);
      writer.string(record.message.name);
      writer.string(record.message.annotations);
      writer.varint(record.message.events.length);
      for (const { labels, values, startsAt, endsAt } of record.message.events)
        writeAlert(writer, [labels, values], [startsAt, endsAt]);
      return;
    case 'trimAlertMessages':
      writer.string(record.target);
      return writer.u32(record.count);
  }
}

function writeTexts(writer: ByteWriter, texts: readonly string[]): void {
  writer.varint(texts.length);
  for (const text of texts) writer.string(text);
}

function writeAlert(
  writer: ByteWriter,
  texts: readonly string[],
  times: readonly (number | undefined)[],
): void {
  for (const text of texts) writer.string(text);
  for (const time of times) writer.f64(time ?? NaN);
}

/** Reads the fields of a record; undefined, with nothing read, if the kind is not about alerts. */
export function readAlertRecord(reader: ByteReader, kind: number): AlertRecord | undefined {
  const text = (): string => reader.string();
  const texts = (): string[] => readMany(reader, text);
  const time = (): number => reader.f64();
  const optionalTime = (): number | undefined => {
    const value = time();
    return Number.isNaN(value) ? undefined : value;
  };
  switch (kind) {
    case AlertKind.putAlert: {
      const db = text();
      const who = { name: text(), user: text(), sessionDb: text(), timezone: text(), sql: text() };
      const when = { uid: reader.f64(), created: time(), intervalMs: time(), forMs: time() };
      const rule = { ...who, ...when, dialect: reader.u8() as SqlDialect, targets: texts() };
      return { kind: 'putAlert', db, rule };
    }
    case AlertKind.dropAlert:
      return { kind: 'dropAlert', db: text(), name: text() };
    case AlertKind.changeAlertSeries: {
      const origin = { name: text(), uid: reader.f64(), targets: texts(), annotations: text() };
      const put = readMany(reader, () => ({
        labels: text(),
        values: text(),
        activeSince: time(),
        firedAt: optionalTime(),
      }));
      return { kind: 'changeAlertSeries', origin, put, removed: texts() };
    }
    case AlertKind.queueAlertMessage: {
      const [targets, name, annotations] = [texts(), text(), text()];
      const events = readMany(reader, () => ({
        labels: text(),
        values: text(),
        startsAt: time(),
        endsAt: optionalTime(),
      }));
      return { kind: 'queueAlertMessage', targets, message: { name, annotations, events } };
    }
    case AlertKind.trimAlertMessages:
      return { kind: 'trimAlertMessages', target: text(), count: reader.u32() };
    default:
      return undefined;
  }
}
