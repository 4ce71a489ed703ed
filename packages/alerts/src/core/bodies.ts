/** The JSON that targets receive: Alertmanager's API v2, and version 4 of the format of Alertmanager's own webhooks. */
import type { AlertEvent, AlertMessage } from '@tdnode/contracts';

type Pairs = Readonly<Record<string, string>>;

/** How Alertmanager's webhooks say that an alert has no end yet. */
const NO_TIME = '0001-01-01T00:00:00Z';

/** The body of `POST /api/v2/alerts`. Alertmanager resolves a firing alert at `expiresAt` unless it is sent again. */
export function alertmanagerBody(message: AlertMessage, expiresAt: number): string {
  const alerts = message.events.map((event) => ({
    ...pairsOf(message, event),
    startsAt: timeText(event.startsAt),
    endsAt: timeText(event.endsAt ?? Math.max(expiresAt, event.startsAt)),
  }));
  return JSON.stringify(alerts);
}

/** The body for a webhook, grouped by the rule's name; `receiver` is the name of the target. */
export function webhookBody(message: AlertMessage, receiver: string): string {
  const alerts = message.events.map((event) => {
    const { labels, annotations } = pairsOf(message, event);
    return {
      status: event.endsAt === undefined ? 'firing' : 'resolved',
      labels,
      annotations,
      startsAt: timeText(event.startsAt),
      endsAt: event.endsAt === undefined ? NO_TIME : timeText(event.endsAt),
      generatorURL: '',
      fingerprint: fingerprintOf(labels),
    };
  });
  return JSON.stringify({
    version: '4',
    groupKey: `{}:{alertname=${JSON.stringify(message.name)}}`,
    truncatedAlerts: 0,
    status: alerts.some(({ status }) => status === 'firing') ? 'firing' : 'resolved',
    receiver,
    groupLabels: { alertname: message.name },
    commonLabels: commonPairs(alerts.map(({ labels }) => labels)),
    commonAnnotations: commonPairs(alerts.map(({ annotations }) => annotations)),
    externalURL: '',
    alerts,
  });
}

/** Values become annotations, unless they are NULL or the rule has an annotation of their name. */
function pairsOf(
  message: AlertMessage,
  event: AlertEvent,
): { readonly labels: Pairs; readonly annotations: Pairs } {
  const values = JSON.parse(event.values) as Record<string, string | number | boolean | null>;
  const texts = Object.entries(values).flatMap(([name, value]) =>
    value === null ? [] : [[name, String(value)] as const],
  );
  return {
    labels: JSON.parse(event.labels) as Pairs,
    annotations: { ...Object.fromEntries(texts), ...(JSON.parse(message.annotations) as Pairs) },
  };
}

function commonPairs([first = {}, ...others]: readonly Pairs[]): Pairs {
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((one) => one[name] === value)),
  );
}

/**
 * Prometheus's fingerprint: 64-bit FNV-1a of the sorted names and values, each followed by the byte
 * 255. Computed in two halves.
 */
function fingerprintOf(labels: Pairs): string {
  let [high, low] = [0xcb_f2_9c_e4, 0x84_22_23_25];
  const add = (byte: number): void => {
    const mixed = (low ^ byte) >>> 0;
    const product = mixed * 0x1b3; // the prime is 2^40 + 0x1b3
    high = (high * 0x1b3 + Math.floor(product / 2 ** 32) + (mixed << 8)) >>> 0;
    low = product >>> 0;
  };
  for (const text of Object.entries(labels).flat()) {
    for (const byte of Buffer.from(text)) add(byte);
    add(255);
  }
  return [high, low].map((half) => half.toString(16).padStart(8, '0')).join('');
}

function timeText(ms: number): string {
  return new Date(ms).toISOString();
}
