/**
 * What the mnode stores of alerts. Rules belong to their database. Series (the label sets for which
 * a rule is pending or firing) and unsent notifications belong to the cluster, because they outlive
 * a dropped rule or database until its alerts are resolved.
 */
import type { AlertMessage, AlertOrigin, AlertRule, AlertSeries } from '@tdnode/contracts';

/** The active series of one rule; never empty. */
export interface SeriesGroup {
  readonly origin: AlertOrigin;
  /** By labels. */
  readonly series: Map<string, AlertSeries>;
  /** The sum of `sizeOfAlert`. */
  bytes: number;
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

/** Estimated size of a series, event or message object, excluding its strings. */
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
