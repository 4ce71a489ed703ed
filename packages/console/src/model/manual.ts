/** The page of the manual that explains each page of the console. Pure. */
import { MANUAL_URL } from '@tdnode/manual';

/** taosd serves `docs/<path>.md` below this path, without a login. */
export const MANUAL_INDEX = `${MANUAL_URL}/`;

/** The paths are relative to `docs`, without `.md`. */
export const MANUAL_PAGES = {
  cluster: 'operate/cluster',
  query: 'query/select',
  supertable: 'start/data-model',
  health: 'operate/monitoring',
  alerts: 'automate/alerts',
  streams: 'automate/continuous-queries',
  balance: 'operate/balancing',
  recovery: 'operate/restore',
  import: 'write/import',
  people: 'operate/security',
} as const;

/** A page of the console. */
export type ManualTopic = keyof typeof MANUAL_PAGES;

/** The URL of a topic's page, on the dnode that serves the console. */
export function manualUrl(topic: ManualTopic): string {
  return `${MANUAL_INDEX}${MANUAL_PAGES[topic]}`;
}
