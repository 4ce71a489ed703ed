/** The metrics of alert rules and their targets. */
import { Counter, Gauge, type Registry } from 'prom-client';

/** The mnode leader's alert statistics. Counters start when it becomes the leader. */
export interface AlertFigures {
  readonly rules: readonly {
    readonly db: string;
    readonly alert: string;
    readonly firing: number;
    readonly pending: number;
    readonly failures: number;
  }[];
  readonly targets: readonly {
    readonly target: string;
    readonly queuedBytes: number;
    readonly failures: number;
    readonly dropped: number;
  }[];
}

/** Registers the metrics, and returns a function that sets them for one scrape. */
export function registerAlerts(registry: Registry): (figures: AlertFigures) => void {
  const registers = [registry];
  const gauge = (name: string, help: string, ...labelNames: string[]): Gauge =>
    new Gauge({ name, help, labelNames, registers });
  const counter = (name: string, help: string, ...labelNames: string[]): Counter =>
    new Counter({ name, help, labelNames, registers });
  const series = gauge(
    'tdnode_alerts',
    'Pending and firing series of a rule',
    'db',
    'alert',
    'state',
  );
  const evaluations = counter(
    'tdnode_alert_evaluation_failures_total',
    'Failed evaluations of a rule',
    'db',
    'alert',
  );
  const queued = gauge(
    'tdnode_alert_queue_bytes',
    'Notifications that wait for a target',
    'target',
  );
  const requests = counter(
    'tdnode_alert_notification_failures_total',
    'Failed requests to a target',
    'target',
  );
  const lost = counter(
    'tdnode_alert_notifications_dropped_total',
    'Firing and resolved notifications that were given up',
    'target',
  );
  return ({ rules, targets }) => {
    for (const metric of [series, evaluations, queued, requests, lost]) metric.reset();
    for (const { db, alert, firing, pending, failures } of rules) {
      series.set({ db, alert, state: 'firing' }, firing);
      series.set({ db, alert, state: 'pending' }, pending);
      evaluations.inc({ db, alert }, failures);
    }
    for (const { target, queuedBytes, failures, dropped } of targets) {
      queued.set({ target }, queuedBytes);
      requests.inc({ target }, failures);
      lost.inc({ target }, dropped);
    }
  };
}
