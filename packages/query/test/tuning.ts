/** Sets thresholds and turns rules off, and tells which of them a query consults. */
import { RULE_SWITCHES } from '../src/tuning/rule-switches.ts';
import * as thresholds from '../src/tuning/thresholds.ts';

/** One threshold at one value, or one rule turned off. */
export interface Setting {
  /** The threshold or the rule. */
  readonly subject: string;
  readonly name: string;
  /** Returns a function that undoes it. */
  readonly apply: () => () => void;
}

function setting<Holder>(
  subject: string,
  holder: Holder,
  key: keyof Holder,
  value: Holder[keyof Holder],
): Setting {
  const apply = (): (() => void) => {
    const before = holder[key];
    holder[key] = value;
    return () => void (holder[key] = before);
  };
  return { subject, name: `${subject} = ${String(value)}`, apply };
}

/** The setting of one threshold. */
export function thresholdAt(name: keyof typeof thresholds, value: number): Setting {
  return setting(name, new Map(Object.entries(thresholds)).get(name)!, 'value', value);
}

const allAt = (end: 'least' | 'greatest'): Setting[] =>
  Object.entries(thresholds).map(([name, one]) => setting(name, one, 'value', one[end]));

export const ALL_LEAST = allAt('least');
export const ALL_GREATEST = allAt('greatest');
export const RULES_OFF = [...RULE_SWITCHES].map(([name, one]) => setting(name, one, 'isOn', false));

/** Settings are global to the thread, so nothing else may run meanwhile. */
export async function withSettings<T>(
  settings: readonly Setting[],
  run: () => Promise<T>,
): Promise<T> {
  const undos = settings.map(({ apply }) => apply());
  try {
    return await run();
  } finally {
    for (const undo of undos.reverse()) undo();
  }
}

/** From now on, adds each threshold that is read, and each rule that applies, to the returned set. */
export function watchSubjects(): Set<string> {
  const consulted = new Set<string>();
  const watch = <Holder>(subject: string, holder: Holder, key: keyof Holder): void => {
    let value = holder[key];
    Object.defineProperty(holder, key, {
      get() {
        consulted.add(subject);
        return value;
      },
      set(next: typeof value) {
        value = next;
      },
    });
  };
  for (const [name, one] of Object.entries(thresholds)) watch(name, one, 'value');
  for (const [name, one] of RULE_SWITCHES) watch(name, one, 'isOn');
  return consulted;
}
