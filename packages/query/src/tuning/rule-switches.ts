/** The rules that give work to the vnodes, in `physical/` and `distribute/`. */
const PUSH_DOWN_NAMES = [
  'chooseVgroups',
  'distribute',
  'lowerPivot',
  'pushAggregate',
  'pushDistinctOn',
  'pushSeries',
  'pushTableCount',
  'pushTop',
] as const;

/**
 * Every optimization that a plan is correct without. The comparison with DuckDB also runs with each
 * of them turned off.
 */
const RULE_NAMES = [
  // Rewrites of the logical plan, in `rules/rewriter.ts`
  'boundTimeJoin',
  'boundWindows',
  'bucketsIntoWindows',
  'chooseMergeJoin',
  'differencesInTicks',
  'dropNullKeys',
  'filterIntoJoin',
  'filterIntoScan',
  'freeOrderBelowAggregate',
  'freeOrderBelowSort',
  'liftProjection',
  'limitIntoInput',
  'narrowOuterJoin',
  'pushFilter',
  'pushJoinCondition',
  'removeSort',
  'sortIntoAggregate',
  'sortIntoJoin',
  'sortIntoScan',
  // Arrangements of joins, in `plan/plan-joins.ts`
  'aggregateBelowJoin',
  'filterByKeys',
  'nearIntoScan',
  'orderJoins',
  'postponeOuterJoin',
  ...PUSH_DOWN_NAMES,
] as const;

export type RuleName = (typeof RULE_NAMES)[number];

/** Only tests turn a rule off. */
export const RULE_SWITCHES: ReadonlyMap<RuleName, { isOn: boolean }> = new Map(
  RULE_NAMES.map((name) => [name, { isOn: true }]),
);

/**
 * For tests that compare two independent plans: while `run` runs, the vnodes only scan. This applies
 * to every query that is planned on this thread meanwhile.
 */
export async function withoutPushDown<Result>(run: () => Promise<Result>): Promise<Result> {
  const switches = PUSH_DOWN_NAMES.map((name) => RULE_SWITCHES.get(name)!);
  const turnedOff = switches.filter(({ isOn }) => isOn);
  for (const one of turnedOff) one.isOn = false;
  try {
    return await run();
  } finally {
    for (const one of turnedOff) one.isOn = true;
  }
}

/** Returns a rule's result, or undefined if the rule is turned off. */
export function unlessOff<Result>(name: RuleName, result: Result | undefined): Result | undefined {
  return result !== undefined && RULE_SWITCHES.get(name)!.isOn ? result : undefined;
}

export interface NamedRule<Rule> {
  readonly name: RuleName;
  readonly rule: Rule;
}

/** These rules in the written order. Each must have a switch of its name. */
export function named<Rule>(rules: Partial<Record<RuleName, Rule>>): NamedRule<Rule>[] {
  return Object.entries(rules).map(([name, rule]) => ({ name: name as RuleName, rule }));
}
