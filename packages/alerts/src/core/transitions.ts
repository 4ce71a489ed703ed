/** The state machine of a series: inactive, pending, firing, and inactive again. */
import type { AlertSeries } from '@tdnode/contracts';
import type { AlertTransition } from '@tdnode/mnode';

/** The outcome of one successful evaluation. */
export interface Evaluation {
  /** The values of each result row, by its labels. */
  readonly active: ReadonlyMap<string, string>;
  readonly at: number;
  /** How long a series is pending before it fires. */
  readonly forMs: number;
}

/**
 * The series that change their state; one whose values alone changed is not among them.
 * `lastValues` are those of the evaluation before, with which a series is resolved.
 */
export function transitionsOf(
  known: ReadonlyMap<string, AlertSeries>,
  { active, at, forMs }: Evaluation,
  lastValues: ReadonlyMap<string, string> = new Map(),
): AlertTransition[] {
  const transitions: AlertTransition[] = [];
  for (const [labels, { firedAt, values: stored }] of known) {
    if (active.has(labels)) continue;
    const values = lastValues.get(labels) ?? stored;
    // Alertmanager refuses an end before the start, which the clock of a new leader could give.
    const event =
      firedAt === undefined
        ? undefined
        : { labels, values, startsAt: firedAt, endsAt: Math.max(at, firedAt) };
    transitions.push({ labels, series: undefined, event });
  }
  for (const [labels, values] of active) {
    const old = known.get(labels);
    if (old?.firedAt !== undefined) continue;
    const activeSince = old?.activeSince ?? at;
    const fires = at - activeSince >= forMs;
    if (old !== undefined && !fires) continue;
    transitions.push({
      labels,
      series: { labels, values, activeSince, firedAt: fires ? at : undefined },
      event: fires ? { labels, values, startsAt: at, endsAt: undefined } : undefined,
    });
  }
  return transitions;
}
