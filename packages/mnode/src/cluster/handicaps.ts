import type { Handicap } from '../balance/eligibility.ts';
import { isHidden } from '../sdb/db-state.ts';
import type { ClusterContext } from './cluster-context.ts';
import { findSymptoms, type Symptom } from './symptoms.ts';
import { dataOn, leaderOf, type ClusterView } from './view.ts';

const CHECK_INTERVAL_MS = 500;
/**
 * A symptom is confirmed only once it has lasted longer than a reconnect takes, and long enough for
 * every dnode to report again.
 */
const CONFIRM_MS = 5_000;
const CONFIRM_INTERVALS = 2;
/** Keeps leaders away from a fault that comes and goes. */
const RECOVERY_MS = 60_000;
const MAX_NAMED_PEERS = 5;

interface Case {
  /** The last one seen. */
  readonly symptom: Symptom;
  readonly phase: Handicap['phase'];
  /** When the phase began, in monotonic ms. */
  readonly since: number;
  /** When its last confirmed symptom stops counting. */
  readonly recoveredAt: number;
}

/** Follows each dnode's symptoms over time, through the phases of a `Handicap`. */
export class Handicaps {
  readonly #context: ClusterContext;
  readonly #view: ClusterView;
  readonly #cases = new Map<number, Case>();
  #checkedAt = -Infinity;

  constructor(context: ClusterContext, view: ClusterView) {
    this.#context = context;
    this.#view = view;
  }

  clear(): void {
    this.#cases.clear();
  }

  tick(): void {
    const now = this.#context.clock.monotonic();
    if (now - this.#checkedAt < CHECK_INTERVAL_MS) return;
    this.#checkedAt = now;
    const symptoms = findSymptoms(this.#view);
    for (const [id, symptom] of symptoms) this.#noteSymptom(id, symptom, now);
    for (const [id, known] of this.#cases) {
      if (symptoms.has(id)) continue;
      if (now >= known.recoveredAt) this.#cases.delete(id);
      else if (known.phase !== 'recovering')
        this.#cases.set(id, { ...known, phase: 'recovering', since: now });
    }
  }

  of(dnodeId: number): Handicap | undefined {
    const known = this.#cases.get(dnodeId);
    if (known === undefined) return undefined;
    const { symptom, phase, recoveredAt } = known;
    const { cause } = symptom;
    if (phase !== 'recovering') return { cause, phase, reason: describeSymptom(symptom) };
    const past = cause === 'link' ? 'had a broken link' : 'was stalled';
    const seconds = Math.ceil((recoveredAt - this.#checkedAt) / 1000);
    return { cause, phase, reason: `${past}, and may lead again in ${seconds} s` };
  }

  /**
   * Returns why clients should avoid a dnode: it has no connection to a vgroup's leader that other
   * dnodes can reach. Undefined if there is no such reason.
   */
  unreadinessOf(dnodeId: number): string | undefined {
    const known = this.#cases.get(dnodeId);
    if (known?.phase !== 'confirmed' || known.symptom.cause !== 'link') return undefined;
    for (const peer of known.symptom.soundPeers) {
      const led = dataOn(this.#view.state, peer).find(
        ({ vgroup }) => !isHidden(vgroup) && leaderOf(this.#view, vgroup)?.dnodeId === peer,
      );
      if (led !== undefined)
        return `this dnode has no connection to dnode ${peer}, the master of vgroup ${led.vgroup.vgId}`;
    }
    return undefined;
  }

  #noteSymptom(id: number, symptom: Symptom, now: number): void {
    const { config, logger } = this.#context;
    const known = this.#cases.get(id);
    if (known === undefined || known.phase === 'recovering') {
      const recoveredAt = known?.recoveredAt ?? now;
      this.#cases.set(id, { symptom, phase: 'suspected', since: now, recoveredAt });
      return;
    }
    const recoveredAt = now + RECOVERY_MS;
    const reportsMs = CONFIRM_INTERVALS * config.cluster.statusInterval * 1000;
    if (known.phase === 'confirmed') {
      this.#cases.set(id, { ...known, symptom, recoveredAt });
    } else if (now - known.since < Math.max(CONFIRM_MS, reportsMs)) {
      this.#cases.set(id, { ...known, symptom });
    } else {
      this.#cases.set(id, { symptom, phase: 'confirmed', since: now, recoveredAt });
      logger.warn('MND', `dnode ${id} ${describeSymptom(symptom)}: others lead where they can`);
    }
  }
}

function describeSymptom(symptom: Symptom): string {
  if (symptom.cause === 'stall')
    return `is stalled ${Math.round(100 * symptom.share)} % of the time`;
  const { peers } = symptom;
  if (peers.length > MAX_NAMED_PEERS) return `has no connection to ${peers.length} dnodes`;
  return `has no connection to ${peers.length === 1 ? 'dnode' : 'dnodes'} ${peers.join(', ')}`;
}
