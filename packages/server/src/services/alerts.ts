import { Alerting } from '@tdnode/alerts';
import type { Core } from '../core.ts';

type Parts = Pick<Core, 'config' | 'remotes' | 'clock' | 'logger' | 'dnode' | 'coordinator'>;

/**
 * Starts the alert runner, which evaluates rules and sends notifications while this dnode's mnode
 * is the leader.
 */
export function startAlerts({
  config,
  remotes,
  clock,
  logger,
  dnode,
  coordinator,
}: Parts): Alerting {
  return new Alerting({
    config,
    targets: () => remotes.of('alertTarget'),
    store: () => dnode.alerts,
    coordinator,
    clock,
    logger,
  });
}
