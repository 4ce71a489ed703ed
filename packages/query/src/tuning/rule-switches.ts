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
  // Work for the vnodes, in `physical/` and `distribute/`
  'chooseVgroups',
  'distribute',
  'lowerPivot',
  'pushAggregate',
  'pushDistinctOn',
  'pushSeries',
  'pushTableCount',
  'pushTop',
] as const;

export type RuleName = (typeof RULE_NAMES)[number];

/** Only tests turn a rule off. */
export const RULE_SWITCHES: ReadonlyMap<RuleName, { isOn: boolean }> = new Map(
  RULE_NAMES.map((name) => [name, { isOn: true }]),
);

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
