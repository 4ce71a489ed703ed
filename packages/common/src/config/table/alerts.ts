/** Parameters of alert rules. The mnode leader's values apply, so they should be equal on all dnodes. */
import { int32, text } from './row.ts';

/** The rows of the parameter table for alerts. */
export const alertParameters = {
  alertTarget: text(
    '',
    2048,
    'server secret',
    'Where alerts are sent, one line per target: `alertTarget <name> alertmanager <url>` or `alertTarget <name> webhook <url>`.',
  ),
  alertMaxSeries: int32(
    10_000,
    1,
    100_000,
    'server',
    'The most rows that the query of an alert rule may return. With more, the evaluation fails.',
  ),
  alertQueryTimeout: int32(
    30,
    1,
    3600,
    'server',
    'How long the query of an alert rule may run.',
    's',
  ),
  alertResendInterval: int32(
    60,
    1,
    3600,
    'server',
    'How often firing alerts are sent to an Alertmanager again.',
    's',
  ),
  alertRetries: int32(
    10,
    0,
    1000,
    'server',
    'How often a failed notification is repeated before it is dropped. The delay doubles from 1 s to 60 s.',
  ),
} as const;
