/** What the records of alerts do to the state, and the records that would create that state. */
import type { RecordOf } from '@tdnode/contracts';
import { alertKey, sizeOfAlert, sizeOfMessage, type AlertState } from './alert-state.ts';
import type { SdbState } from './state.ts';

type AlertRecord = RecordOf<
  'putAlert' | 'dropAlert' | 'changeAlertSeries' | 'queueAlertMessage' | 'trimAlertMessages'
>;

/** Applies one alert record to the state. */
export function applyAlertRecord({ dbs, alerts }: SdbState, record: AlertRecord): void {
  switch (record.kind) {
    case 'putAlert':
      return void dbs.get(record.db)!.alerts.set(record.rule.name, record.rule);
    case 'dropAlert':
      return void dbs.get(record.db)!.alerts.delete(record.name);
    case 'changeAlertSeries':
      return changeSeries(alerts, record);
    case 'queueAlertMessage':
      for (const target of record.targets) {
        const queue = alerts.queues.get(target) ?? { messages: [], bytes: 0 };
        queue.messages.push(record.message);
        queue.bytes += sizeOfMessage(record.message);
        alerts.queues.set(target, queue);
      }
      return;
    case 'trimAlertMessages': {
      const queue = alerts.queues.get(record.target)!;
      for (const message of queue.messages.splice(0, record.count))
        queue.bytes -= sizeOfMessage(message);
      if (queue.messages.length === 0) alerts.queues.delete(record.target);
    }
  }
}

function changeSeries(
  { groups }: AlertState,
  { origin, put, removed }: Extract<AlertRecord, { readonly kind: 'changeAlertSeries' }>,
): void {
  const key = alertKey(origin);
  const group = groups.get(key) ?? { origin, series: new Map(), bytes: 0 };
  for (const labels of [...removed, ...put.map((series) => series.labels)]) {
    const old = group.series.get(labels);
    if (old !== undefined) group.bytes -= sizeOfAlert(old);
    group.series.delete(labels);
  }
  for (const series of put) {
    group.series.set(series.labels, series);
    group.bytes += sizeOfAlert(series);
  }
  if (group.series.size === 0) groups.delete(key);
  else groups.set(key, group);
}

/** The series and queues as records, for a checkpoint. */
export function alertStateRecords({ groups, queues }: AlertState): AlertRecord[] {
  const records: AlertRecord[] = [];
  for (const { origin, series } of groups.values())
    records.push({ kind: 'changeAlertSeries', origin, put: [...series.values()], removed: [] });
  for (const [target, { messages }] of queues)
    for (const message of messages)
      records.push({ kind: 'queueAlertMessage', targets: [target], message });
  return records;
}
