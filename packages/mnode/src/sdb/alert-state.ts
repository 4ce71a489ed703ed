/**
 * What the mnode stores of alerts. Rules belong to their database. Series and unsent notifications belong to the cluster, because
 * they outlive a dropped rule or database until its alerts are resolved.
 */
import type { SqlDialect } from '@tdnode/common';

/** An alert rule as it was created. */
export interface AlertRule {
  /** Unique in the cluster. */
  readonly name: string;
  /** Tells it from earlier rules of its name. */
  readonly uid: number;
  readonly user: string;
  /** The database that was in use; empty: none. */
  readonly sessionDb: string;
  readonly timezone: string;
  readonly dialect: SqlDialect;
  readonly created: number;
  /** The whole `create alert` statement. */
  readonly sql: string;
  readonly intervalMs: number;
  readonly forMs: number;
  /** Empty: all targets. */
  readonly targets: readonly string[];
}

/** A pending or firing series, as of its last transition. */
export interface AlertSeries {
  /** A JSON object with sorted keys, which identifies the series. */
  readonly labels: string;
  /** A JSON object. */
  readonly values: string;
  readonly activeSince: number;
  /** Undefined: it is pending. */
  readonly firedAt: number | undefined;
}

/** What is needed of a rule to notify of its series, also after it was dropped. */
export interface AlertOrigin extends Pick<AlertRule, 'name' | 'uid' | 'targets'> {
  /** The rule's own annotations, as a JSON object. */
  readonly annotations: string;
}

/** The active series of one rule; never empty. */
export interface SeriesGroup {
  readonly origin: AlertOrigin;
  /** By labels. */
  readonly series: Map<string, AlertSeries>;
  /** The sum of `sizeOfAlert`. */
  bytes: number;
}

/** One series that has begun to fire, or is resolved. */
export interface AlertEvent extends Pick<AlertSeries, 'labels' | 'values'> {
  readonly startsAt: number;
  /** Undefined: it is firing. */
  readonly endsAt: number | undefined;
}

/** Events of one evaluation of one rule, which are sent in one request. */
export interface AlertMessage extends Pick<AlertOrigin, 'name' | 'annotations'> {
  readonly events: readonly AlertEvent[];
}

/** The messages that one target has not received, oldest first; never empty. */
export interface MessageQueue {
  readonly messages: AlertMessage[];
  /** The sum of `sizeOfMessage`. */
  bytes: number;
}

/** A part of `SdbState`. */
export interface AlertState {
  /** By `alertKey`. */
  readonly groups: Map<string, SeriesGroup>;
  /** By the target's name. */
  readonly queues: Map<string, MessageQueue>;
}

/** What the objects of a series, event or message take besides their texts. */
const OVERHEAD_BYTES = 128;

/** Identifies a rule among all that the cluster ever had. */
export function alertKey({ name, uid }: Pick<AlertRule, 'name' | 'uid'>): string {
  return `${uid}:${name}`;
}

/** The bytes that a series or event counts for in the limits. */
export function sizeOfAlert({ labels, values }: Pick<AlertSeries, 'labels' | 'values'>): number {
  return OVERHEAD_BYTES + Buffer.byteLength(labels) + Buffer.byteLength(values);
}

/** The bytes that a message counts for in its queue. */
export function sizeOfMessage({ annotations, events }: AlertMessage): number {
  const own = OVERHEAD_BYTES + Buffer.byteLength(annotations);
  return events.reduce((sum, event) => sum + sizeOfAlert(event), own);
}
