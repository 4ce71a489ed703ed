/**
 * Joins: each member becomes a select of its own (its filter, the columns wanted of it, in time order), which
 * its vnodes run; the coordinator puts rows of equal time and equal keys side by side, and the rest of the
 * statement is planned over the joined rows.
 */
import { invalidOperation } from '@tdnode/common';
import type { Expression, SelectBranch, SelectItem, SelectStatement } from '@tdnode/sql';
import { isSelfJoin, joinMembers } from './join-member.ts';
import type { JoinMember } from './join-member.ts';
import { splitJoinWhere } from './join-where.ts';
import type { JoinWhere } from './join-where.ts';
import type { JoinColumn, JoinInput, JoinSource, QueryPlan } from './metadata.ts';
import { derivedScope, localPlan, outerFragment } from './plan-nested.ts';
import type { Planning } from './plan-nested.ts';
import { selectInOrder } from './rows-in-order.ts';
import { storedColumns } from './scan-columns.ts';

/** Plans `select … from a, b where a.ts = b.ts …`. */
export function planJoin(branch: SelectBranch, planning: Planning): QueryPlan {
  if (isSelfJoin(branch.from, planning.environment)) {
    throw invalidOperation('self join not allowed');
  }
  const members = joinMembers(branch.from, planning);
  checkKinds(members);
  const where = splitJoinWhere(branch.where, members);
  checkConnected(members, where);
  const scope = derivedScope(members, planning.environment);
  const over = { ...branch, where: where.joined };
  const outer = planning.over(over, scope);
  const fragment = outerFragment(outer);
  const hasScan = fragment !== undefined && 'scan' in fragment;
  const wanted = hasScan ? storedColumns(fragment.scan.columns) : [];
  const descending = fragment?.kind === 'rows' && fragment.descending;
  const source = joinSource({ members, where, wanted, descending }, planning);
  return localPlan(outer, over, source);
}

function checkKinds(members: readonly JoinMember[]): void {
  const stables = members.filter((member) => member.kind === 'stable').length;
  if (stables > 0 && stables < members.length) {
    throw invalidOperation(
      'join table must be the same type(table to table, super table to super table)',
    );
  }
  if (members.some((member) => member.time === undefined)) {
    throw invalidOperation('timestamp join condition missing', 'a subquery returns no timestamps');
  }
}

function checkConnected(members: readonly JoinMember[], where: JoinWhere): void {
  const isStable = members[0]!.kind === 'stable';
  const keyed = where.keys.map((keys) => keys.map(({ member }) => member));
  if (!isConnected(members.length, where.times)) {
    throw invalidOperation('timestamp join condition missing');
  }
  if (isStable && !isConnected(members.length, keyed)) {
    throw invalidOperation('super table join requires tags column');
  }
}

/** Whether groups of members that have something in common reach all of them. */
function isConnected(count: number, groups: readonly (readonly number[])[]): boolean {
  const reached = new Set([0]);
  for (let round = 0; round < count; round++) {
    for (const group of groups) {
      if (group.some((member) => reached.has(member))) group.forEach((one) => reached.add(one));
    }
  }
  return reached.size === count;
}

interface JoinParts {
  readonly members: readonly JoinMember[];
  readonly where: JoinWhere;
  /** Numbers of the columns that the outer fragment reads. */
  readonly wanted: readonly number[];
  readonly descending: boolean;
}

function joinSource(parts: JoinParts, planning: Planning): JoinSource {
  const { members, where, wanted, descending } = parts;
  const columns: JoinColumn[] = [];
  const time = members[0]!.time!;
  columns.push({ colId: time.colId, input: 0, index: 0, type: time.type });
  const inputs = members.map((member, input): JoinInput => {
    const colIds = [member.time!.colId];
    const indexOf = (colId: number): number => {
      const known = colIds.indexOf(colId);
      return known >= 0 ? known : colIds.push(colId) - 1;
    };
    const keys = where.keys.map((one) => {
      const key = one.find((each) => each.member === input);
      return key === undefined ? undefined : indexOf(key.colId);
    });
    for (const colId of wanted) {
      const own = member.columns.get(colId);
      if (own === undefined || colId === time.colId) continue;
      columns.push({ colId, input, index: indexOf(colId), type: own.column.type });
    }
    const select = inputSelect(member, { colIds, where: where.filters[input], descending });
    return { plan: planning.select(select), keys, hasUniqueTimes: member.kind === 'table' };
  });
  return { kind: 'join', inputs, columns, descending };
}

/** The select that gives a member's rows: its time first, in time order. */
function inputSelect(
  member: JoinMember,
  parts: {
    readonly colIds: readonly number[];
    readonly where: Expression | undefined;
    readonly descending: boolean;
  },
): SelectStatement {
  const { start, end } = member.from;
  const items = parts.colIds.map((colId): SelectItem => {
    const expression = member.columns.get(colId)!.reference;
    return { expression, alias: undefined, text: expression.name, start, end };
  });
  return selectInOrder(member.from, items, parts.where, parts.descending);
}
