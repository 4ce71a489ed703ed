/** A plan as lines of text, for `explain`: one operator per line, with its inputs indented below it. */
import type { AggregateFragment, Program } from '@tdnode/contracts';
import type { Frame, RowLimit } from '../types/metadata.ts';
import type { TimeMatch } from '../types/time-match.ts';
import { FragmentText, directionText } from './fragment-text.ts';
import { operatorsOf, sumOfMeasures, type Measures, type TreeMeasures } from './measures.ts';
import {
  inputsOf,
  treeOf,
  type Gather,
  type HashJoin,
  type MergeJoin,
  type Partitioning,
  type PhysicalNode,
  type PlanTarget,
  type QueryPlan,
  type SortColumn,
} from './nodes.ts';
import { programText } from './program-text.ts';

/** What `explain analyze` has found out by running a plan. */
export interface Analysis {
  /** The measures of the coordinator's operators. One that has not run may be missing. */
  readonly operators: ReadonlyMap<PhysicalNode, Measures>;
  /** A target is missing if its fragment has not run to its end. */
  readonly targets: ReadonlyMap<PlanTarget, TargetAnalysis>;
}

/** What one fragment has reported. */
export interface TargetAnalysis {
  /** What it has read, as text. */
  readonly counts: string;
  /**
   * The measures of the target's part, if it has one.
   */
  readonly measures: TreeMeasures | undefined;
}

/** What the lines of a tree of operators are made from. */
interface Context {
  readonly analysis: Analysis | undefined;
  /** The measures of this tree's operators. */
  readonly measures: Analysis['operators'] | undefined;
  /** In a part, the lines of its source. */
  readonly source: readonly string[];
}

/** The lines of a plan. With an analysis, each operator has its measures on the line below it. */
export function explainPlan({ root }: QueryPlan, analysis?: Analysis): string[] {
  return linesOf(root, { analysis, measures: analysis?.operators, source: [] });
}

function linesOf(node: PhysicalNode, context: Context): string[] {
  if (isSource(node)) return [...context.source];
  const below =
    node.kind === 'gather'
      ? [...vnodeLines(node, context.analysis), ...(node.notes ?? [])]
      : inputsOf(node).flatMap((input) => linesOf(input, context));
  const measured = measureLines(context.measures?.get(node), { waits: node.kind === 'gather' });
  return headed(operatorText(node), [...measured, ...below]);
}

function isSource(node: PhysicalNode): boolean {
  return node.kind === 'partInput' && node.sent === undefined;
}

function headed(head: string, lines: readonly string[]): string[] {
  return [head, ...lines.map((line) => `  ${line}`)];
}

/** One line, or none without measures. Like a fragment's, it ends with the time. */
function measureLines(measures: Measures | undefined, { waits } = { waits: false }): string[] {
  if (measures === undefined) return [];
  const { rows, spilledBytes, waitMs, ownMs } = measures;
  const parts = [`returned ${rows} rows`];
  if (spilledBytes > 0) parts.push(`${spilledBytes} bytes spilled`);
  if (waits) parts.push(`waited ${waitMs.toFixed(2)} ms for vgroups`);
  parts.push(`${ownMs.toFixed(2)} ms`);
  return [parts.join('; ')];
}

/**
 * What the vnodes run. The operators of a part are the same in all of them, and are shown once, with
 * the sums of their measures.
 */
function vnodeLines({ targets, table }: Gather, analysis: Analysis | undefined): string[] {
  const part = targets[0]?.part;
  const root = part && treeOf(part);
  const operators = root === undefined ? [] : operatorsOf(root);
  const source = targets.flatMap((target) => {
    const text = FragmentText.ofTable(target.fragment, table).toString();
    const lines =
      analysis === undefined ? [] : targetLines(analysis.targets.get(target), operators);
    return headed(`vgroup ${target.vgId}: ${text}`, lines);
  });
  if (part === undefined || root === undefined) return source;
  const runs = targets.flatMap((target) => analysis?.targets.get(target)?.measures ?? []);
  const sumOf = (pick: (run: TreeMeasures) => Measures): Measures => sumOfMeasures(runs.map(pick));
  const sums = new Map(operators.map((node, at) => [node, sumOf((run) => run.operators[at]!)]));
  const isMeasured = runs.length > 0;
  const lines = linesOf(root, { analysis, measures: isMeasured ? sums : undefined, source });
  if (part.partial === undefined) return lines;
  const measured = measureLines(isMeasured ? sumOf((run) => run.reader) : undefined);
  const head = `Partial aggregate ${aggregateText(part.partial.fragment, root)}`;
  return headed(head, [...measured, ...lines]);
}

/**
 * The lines that say what a fragment has read and, if it feeds a part with these `operators`, how
 * many rows it has returned to them.
 */
function targetLines(
  target: TargetAnalysis | undefined,
  operators: readonly PhysicalNode[],
): string[] {
  if (target === undefined) return ['ended early'];
  const source = target.measures?.operators[operators.findIndex(isSource)];
  return [target.counts, ...measureLines(source)];
}

function aggregateText(fragment: AggregateFragment, input: PhysicalNode): string {
  return FragmentText.ofColumns(fragment, (at) => nameOf(input, at)).work();
}

/** A column's name. A computed column is named by its position. */
function nameOf({ columns }: Pick<PhysicalNode, 'columns'>, at: number): string {
  return columns[at]!.name || `#${at + 1}`;
}

function textOver(input: Pick<PhysicalNode, 'columns'>, program: Program): string {
  return programText(program, (step) => nameOf(input, step.colId));
}

function choiceText({ targets, chosenFrom }: Gather): string {
  return chosenFrom === undefined ? '' : `; tags choose ${targets.length} of ${chosenFrom} vgroups`;
}

function operatorText(node: PhysicalNode): string {
  switch (node.kind) {
    case 'gather':
      return `Gather ${mergeText(node.merge)}${node.sortedBy === undefined ? '' : ', in order'}${choiceText(node)}`;
    case 'partInput':
      return `Values ${node.sent!.reduce((sum, { rows }) => sum + rows, 0)} rows`;
    case 'values':
      return `Values ${node.rows.length} rows`;
    case 'filter':
      return `Filter ${textOver(node.input, node.condition)}`;
    case 'project':
      return `Project ${node.outputs.map((output) => (typeof output === 'number' ? nameOf(node.input, output) : textOver(node.input, output))).join(', ')}`;
    case 'limit': {
      const counts = [limitText(node.rows, 'rows'), limitText(node.groups, 'groups')].filter(
        (text) => text !== '',
      );
      return `Limit ${counts.join(', ')}${node.keys.length === 0 ? '' : `, by ${namesOf(node.input, node.keys)}`}`;
    }
    case 'pivot':
      return `Pivot ${node.cells.length} columns for ${nameOf(node.input, node.keyCount)}`;
    case 'sequence':
      return `Sequence of ${node.columns.at(-1)!.name}`;
    case 'fill': {
      const modes = new Set(
        node.roles.flatMap((role) => (role.kind === 'filled' ? [role.mode] : [])),
      );
      return `Fill ${[...modes].join(', ')}`.trimEnd();
    }
    case 'sort':
      return `Sort by ${orderText(node.input, node.keys)}${node.limit === undefined ? '' : `, the first ${node.limit}`}`;
    case 'aggregate':
      return `Aggregate ${aggregateText(node.fragment, node.input)}${node.partitioning === undefined ? '' : ', group by group'}`;
    case 'window': {
      const calls = node.calls.map(
        ({ name, args, frame }) => `${name}(${namesOf(node.input, args)})${frameText(frame)}`,
      );
      return `Window ${calls.join(', ')}${partitioningText(node.input, node.partitioning)}`;
    }
    case 'hashJoin':
      return hashJoinText(node);
    case 'mergeJoin':
      return `Merge join${node.descending ? ' descending' : ''} on ${keysText({ ...node, leftKeys: [0, ...node.leftKeys], rightKeys: [0, ...node.rightKeys] }).join(' and ')}`;
    case 'set':
      return `${node.operator[0]!.toUpperCase()}${node.operator.slice(1)}${node.all ? ' all' : ''}`;
  }
}

function mergeText(merge: Gather['merge']): string {
  if (merge.kind === 'concat') return 'rows';
  if (merge.kind === 'aggregate')
    return merge.order.isFree === true ? 'partial aggregates, unsorted' : 'partial aggregates';
  return `rows, merged ${merge.descending ? 'descending' : 'ascending'}`;
}

function namesOf(input: PhysicalNode, columns: readonly number[]): string {
  return columns.map((at) => nameOf(input, at)).join(', ');
}

function orderText(input: PhysicalNode, keys: readonly SortColumn[]): string {
  return keys.map((key) => nameOf(input, key.column) + directionText(key)).join(', ');
}

function limitText({ limit, offset }: RowLimit, unit: string): string {
  if (limit === undefined && offset === 0) return '';
  return `${limit ?? 'all'} ${unit}${offset === 0 ? '' : ` after ${offset}`}`;
}

function frameText({ unit, from, to }: Frame): string {
  return unit === 'range' && from === -Infinity && to === 0 ? '' : ` ${unit} ${from}..${to}`;
}

function partitioningText(input: PhysicalNode, { keys, order }: Partitioning): string {
  return (
    (keys.length === 0 ? '' : `, partition by ${namesOf(input, keys)}`) +
    (order.length === 0 ? '' : `, order by ${orderText(input, order)}`)
  );
}

function keysText({ left, right, leftKeys, rightKeys }: HashJoin | MergeJoin): string[] {
  return leftKeys.map((key, i) => `${nameOf(left, key)} = ${nameOf(right, rightKeys[i]!)}`);
}

const HOLDING = { right: '', left: ', holding the left rows', nearby: ', in time order' } as const;

function hashJoinText(node: HashJoin): string {
  const { type, left, right, near, condition, limit } = node;
  const conditions = keysText(node);
  if (near !== undefined)
    conditions.push(nearText(nameOf(left, near.left), nameOf(right, near.right), near.match));
  if (condition !== undefined)
    conditions.push(textOver({ columns: [...left.columns, ...right.columns] }, condition));
  return `${methodOf(node)} join (${type})${conditions.length === 0 ? '' : ` on ${conditions.join(' and ')}`}${limit === undefined ? '' : `, at most ${limit} per row`}${HOLDING[node.holds]}`;
}

function methodOf({ near, periods, leftKeys }: HashJoin): string {
  if (near?.match.kind === 'asof') return 'Asof';
  if ((near ?? periods) !== undefined) return 'Window';
  return leftKeys.length > 0 ? 'Hash' : 'Nested loop';
}

function nearText(left: string, right: string, match: TimeMatch): string {
  return match.kind === 'asof'
    ? `${left} ${match.op} ${right}${match.tolerance === Infinity ? '' : ` within ${match.tolerance}`}`
    : `${right} - ${left} in [${match.from}, ${match.to}]`;
}
