/**
 * Records about alert rules, their series and their notifications. Only rule records name a
 * database, so only they are part of its backups.
 */
import {
  bool,
  f64,
  list,
  mapped,
  since,
  string,
  struct,
  u32,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { sqlDialect } from '../values.ts';

/** Ms since 1970, or undefined. */
const timeOrNone = mapped(
  'time or NaN',
  f64,
  (time: number | undefined) => time ?? NaN,
  (time) => (Number.isNaN(time) ? undefined : time),
);

/** An alert rule as it was created. */
const rule = struct({
  /** Unique in the cluster. */
  name: string,
  user: string,
  /** The session's database, or empty. */
  sessionDb: string,
  timezone: string,
  /** The whole `create alert` statement. */
  sql: string,
  /** Distinguishes it from earlier rules of its name. */
  uid: f64,
  created: f64,
  intervalMs: f64,
  forMs: f64,
  dialect: sqlDialect,
  /** Empty means all targets. */
  targets: list(string),
  /** Omitted while it runs. */
  isPaused: since(37, bool),
});
export type AlertRule = TypeOf<typeof rule>;

const sample = {
  /** A JSON object with sorted keys, which identifies the series. */
  labels: string,
  /** A JSON object. */
  values: string,
};

/** A pending or firing series, as of its last transition. */
const series = struct({
  ...sample,
  activeSince: f64,
  /** Undefined while it is pending. */
  firedAt: timeOrNone,
});
export type AlertSeries = TypeOf<typeof series>;

/** The parts of a rule that the notifications of a series need, even after the rule is dropped. */
const origin = struct({
  name: string,
  uid: f64,
  targets: list(string),
  /** The rule's own annotations, as a JSON object. */
  annotations: string,
});
export type AlertOrigin = TypeOf<typeof origin>;

/** A series has started firing, or is resolved. */
const event = struct({
  ...sample,
  startsAt: f64,
  /** Undefined while it is firing. */
  endsAt: timeOrNone,
});
export type AlertEvent = TypeOf<typeof event>;

/** The events of one evaluation of one rule, which are sent in one request. */
const message = struct({ name: string, annotations: string, events: list(event) });
export type AlertMessage = TypeOf<typeof message>;

/** The alert variants of `sdbRecord`. */
export const alertRecords = {
  putAlert: variant(51, { db: string, rule }),
  dropAlert: variant(52, { db: string, name: string }),
  /** `removed`: the labels of series that have ended. */
  changeAlertSeries: variant(53, { origin, put: list(series), removed: list(string) }),
  /** Appends a message to the queue of each target. */
  queueAlertMessage: variant(54, { targets: list(string), message }),
  /** Removes the oldest messages of a target. */
  trimAlertMessages: variant(55, { target: string, count: u32 }),
};
