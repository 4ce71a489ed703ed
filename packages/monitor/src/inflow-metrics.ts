/** The metrics of inflows, which the mnode leader has. */
import { Gauge, type Registry } from 'prom-client';

/** One row of `show inflows`. */
export interface InflowFigures {
  readonly db: string;
  readonly name: string;
  readonly status: string;
  /** Ms since 1970, or 0. */
  readonly lastContact: number;
  /** NaN if it is unknown. */
  readonly lagMs: number;
}

/** Registers the metrics, and returns a function that sets them for one scrape. */
export function registerInflows(registry: Registry): (inflows: readonly InflowFigures[]) => void {
  const gauge = (name: string, help: string, ...labels: string[]): Gauge =>
    new Gauge({ name, help, labelNames: ['db', 'inflow', ...labels], registers: [registry] });
  const status = gauge('tdnode_inflow_status', '1 for the current status of an inflow', 'status');
  const lag = gauge('tdnode_inflow_lag_seconds', 'How far an inflow may be behind its source');
  const contact = gauge(
    'tdnode_inflow_last_contact_timestamp_seconds',
    'When the pipe of an inflow last made a request',
  );
  return (inflows) => {
    for (const metric of [status, lag, contact]) metric.reset();
    for (const inflow of inflows) {
      const labels = { db: inflow.db, inflow: inflow.name };
      status.set({ ...labels, status: inflow.status }, 1);
      contact.set(labels, inflow.lastContact / 1000);
      if (inflow.status !== 'paused' && !Number.isNaN(inflow.lagMs))
        lag.set(labels, inflow.lagMs / 1000);
    }
  };
}
