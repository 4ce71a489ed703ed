/** Wires up alert evaluation, which runs on the dnode of the mnode leader, and its metrics. */
import { Alerting } from '@tdnode/alerts';
import { systemClock, type Config, type Logger, type ReloadableRemotes } from '@tdnode/common';
import type { Dnode } from '@tdnode/dnode';
import type { AlertFigures } from '@tdnode/monitor';
import type { Coordinator } from '@tdnode/coordinator';

/**
 * Starts the alert runner, which evaluates rules and sends notifications while this dnode's mnode
 * is the leader.
 */
export function startAlerts(
  config: Config,
  remotes: ReloadableRemotes,
  dnode: Dnode,
  coordinator: Coordinator,
  logger: Logger,
): Alerting {
  const store = (): Dnode['alerts'] => dnode.alerts;
  return new Alerting({
    config,
    targets: () => remotes.of('alertTarget'),
    store,
    coordinator,
    clock: systemClock,
    logger,
  });
}

/** Returns the metrics of all rules and targets. Empty unless this dnode hosts the mnode leader. */
export function alertFigures(dnode: Dnode): AlertFigures {
  const store = dnode.alerts;
  if (store === undefined) return { rules: [], targets: [] };
  const rules = store.summaries().map(({ db, rule, firing, pending, run }) => {
    return { db, alert: rule.name, firing, pending, failures: run?.failures ?? 0 };
  });
  const targets = store.targets().map((target) => {
    const { failures, dropped } = store.healthOf(target);
    return { target, queuedBytes: store.queues.get(target)?.bytes ?? 0, failures, dropped };
  });
  return { rules, targets };
}
