/** The metrics of sources and pipes. */
import type { TransferDefinition, TransferProgress } from '@tdnode/contracts';
import { Counter, Gauge, type Registry } from 'prom-client';

/** One source or pipe that is assigned to this dnode. */
export type TransferFigures = Pick<TransferDefinition, 'kind' | 'name' | 'db'> & TransferProgress;

const TOTALS = {
  source: [
    ['messages', 'Messages that a source has received'],
    ['rows', 'Rows that a source has stored'],
    ['bytes', 'Bytes that a source has received'],
    ['rejected', 'Messages that a source could not store'],
  ],
  pipe: [
    ['rows', 'Rows that a pipe has sent'],
    ['bytes', 'Bytes that a pipe has sent'],
    ['rejected', 'Rows that the target of a pipe has refused'],
  ],
} as const;

const BACKLOG = [
  ['kept', 'Rejected messages that a source keeps for a replay'],
  ['lost', 'Rejected messages that a source could not keep'],
] as const;

/** Registers the metrics of one kind, and returns a function that sets them for one scrape. */
export function registerTransfers(
  registry: Registry,
  kind: TransferFigures['kind'],
): (transfers: readonly TransferFigures[]) => void {
  const named = (suffix: string, help: string, ...labels: string[]) => ({
    name: `tdnode_${kind}_${suffix}`,
    help,
    labelNames: ['db', kind, ...labels],
    registers: [registry],
  });
  const status = new Gauge(named('status', `1 for the current status of a ${kind}`, 'status'));
  const lag = new Gauge(named('lag_seconds', `How long the oldest work of a ${kind} has waited`));
  const errorAt = new Gauge(
    named('last_error_timestamp_seconds', `When a ${kind} last had an error; 0 if never`),
  );
  const totals = new Map(
    TOTALS[kind].map(([key, help]) => [key, new Counter(named(`${key}_total`, help))]),
  );
  const backlog = new Map(
    (kind === 'source' ? BACKLOG : []).map(([key, help]) => [
      key,
      new Gauge(named(`${key}_messages`, help)),
    ]),
  );
  return (transfers) => {
    for (const metric of [status, lag, errorAt, ...totals.values(), ...backlog.values()])
      metric.reset();
    for (const transfer of transfers.filter((one) => one.kind === kind)) {
      const labels = { db: transfer.db, [kind]: transfer.name };
      status.set({ ...labels, status: transfer.status }, 1);
      if (transfer.status !== 'paused') lag.set(labels, transfer.lagMs / 1000);
      errorAt.set(labels, transfer.errorAt / 1000);
      for (const [key, counter] of totals) counter.inc(labels, transfer[key]);
      for (const [key, gauge] of backlog)
        if (transfer[key] !== undefined) gauge.set(labels, transfer[key]);
    }
  };
}
