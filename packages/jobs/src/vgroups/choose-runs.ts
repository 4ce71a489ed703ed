/**
 * Chooses the tables that a split moves, from an ordered list of tables. Pure. A *run* is a range
 * of neighbours that all move, and a *cut* is a place between a table that moves and one that
 * stays.
 *
 * For example, to move half of six tables with these sizes:
 *
 *     bytes   10  10  10  10  40  40
 *     moves   -   -   x   x   x   -     one run and two cuts: 60 of 120 bytes, 3 of 6 tables
 *
 * The tables are first gathered into a bounded number of *cells*, of which a heavy table has its
 * own. A local search then flips cells between moving and staying, for as long as that lowers the
 * cost: the squared errors of the part's bytes, writes and tables, plus a little for each cut.
 */
import type { TableLoads } from '@tdnode/contracts';

/** The tables that are visited between two yields. */
export const TABLES_PER_STEP = 8192;

/**
 * A part may miss its target of bytes or writes at no cost by this share, or by these amounts,
 * which are too small to matter.
 */
const SLACK_SHARE = 0.02;
const SLACK_BYTES = 16 * 1024;
const SLACK_ROWS = 100;

/** A cut costs as much as an error of 1 % beyond the slack. */
const CUT_COST = 0.01 ** 2;
const LEAST_GAIN = CUT_COST / 4;

/**
 * The weight of the number of tables in the cost. A search first looks for a part that is right in
 * all three measures, and then lowers this weight in favour of bytes and writes.
 */
const FIRST_COUNT_WEIGHT = 1;
const FINAL_COUNT_WEIGHT = 0.02;

/**
 * A *giant* is a table that alone exceeds a part. Moving it as the part costs this much, so it
 * moves only if that clearly helps, as when there is a second giant.
 */
const GIANT_COST = 0.02;

/** Tables are alike if none has more than this many times the mean. */
const ALIKE_RATIO = 1.25;

/** These bound the search. One end of a flip is at a cut, or at one of `ANCHORS` evenly spaced cells. */
const ANCHORS = 12;
const CELLS_PER_PART = 64;
const MAX_CELLS_PER_MEASURE = 512;
const MAX_FLIPS = 16;

/** The positions from `from` up to, but excluding, `to`. */
export interface Run {
  readonly from: number;
  readonly to: number;
}

/** The shares are those of all bytes and writes, or of all tables where there are none. */
export interface Choice {
  readonly runs: readonly Run[];
  readonly byteShare: number;
  readonly writeShare: number;
}

type Measure = 'bytes' | 'writes';
type Amount = Record<Measure | 'tables', number>;

interface Cell extends Amount {
  readonly from: number;
}

/** What the part should have of one measure. Errors are relative to `unit`. */
interface Aim {
  readonly target: number;
  /** The target if the part is the largest giant; Infinity if there is none. */
  readonly giant: number;
  readonly slack: number;
  readonly unit: number;
}

interface Goal extends Record<keyof Amount, Aim> {
  /** Leaves a table for each of the other parts. */
  readonly mostTables: number;
}

/**
 * Chooses one of `parts` parts. There must be at least that many tables. It takes the last tables
 * if they are good enough. Yields where other work may run.
 */
export function* chooseRuns(loads: TableLoads, parts: number): Generator<void, Choice> {
  const total = yield* totalOf(loads);
  const tailFrom = total.tables - Math.floor(total.tables / parts);
  const cells = yield* cellsOf(loads, { total, parts, tailFrom });
  const goal = goalOf(cells, total, parts);
  let best = new Selection(cells, goal, tailFrom);
  // A local search can get stuck, so it starts from the last tables, from none and from all.
  for (const start of [tailFrom, total.tables, 0]) {
    // What is left to gain would not pay for another cut.
    if (best.cost(FINAL_COUNT_WEIGHT) <= 2 * CUT_COST) break;
    const selection = new Selection(cells, goal, start);
    yield* selection.improve(FIRST_COUNT_WEIGHT);
    yield* selection.improve(FINAL_COUNT_WEIGHT);
    if (selection.cost(FINAL_COUNT_WEIGHT) < best.cost(FINAL_COUNT_WEIGHT)) best = selection;
  }
  const moved = best.amount();
  const shareOf = (measure: Measure): number =>
    total[measure] > 0 ? moved[measure] / total[measure] : moved.tables / total.tables;
  return { runs: best.runs(), byteShare: shareOf('bytes'), writeShare: shareOf('writes') };
}

function* totalOf({ bytes, writes }: TableLoads): Generator<void, Amount> {
  const total = { bytes: 0, writes: 0, tables: bytes.length };
  for (let at = 0; at < total.tables; at++) {
    total.bytes += bytes[at]!;
    total.writes += writes[at]!;
    if (at % TABLES_PER_STEP === 0) yield;
  }
  return total;
}

/** One cell begins at `tailFrom`, so that equal tables are divided exactly. */
function* cellsOf(
  { bytes, writes }: TableLoads,
  { total, parts, tailFrom }: { total: Amount; parts: number; tailFrom: number },
): Generator<void, Cell[]> {
  const share = 1 / Math.min(MAX_CELLS_PER_MEASURE, CELLS_PER_PART * parts);
  const takes = (cell: Cell, at: number): boolean =>
    cell.tables + 1 <= share * total.tables &&
    cell.bytes + bytes[at]! <= share * total.bytes &&
    cell.writes + writes[at]! <= share * total.writes;
  const cells: Cell[] = [];
  for (let at = 0; at < total.tables; at++) {
    if (at === 0 || at === tailFrom || !takes(cells.at(-1)!, at))
      cells.push({ from: at, bytes: 0, writes: 0, tables: 0 });
    const cell = cells.at(-1)!;
    cell.bytes += bytes[at]!;
    cell.writes += writes[at]!;
    cell.tables++;
    if (at % TABLES_PER_STEP === 0) yield;
  }
  return cells;
}

function goalOf(cells: readonly Cell[], total: Amount, parts: number): Goal {
  const tables = Math.floor(total.tables / parts);
  const aimFor = (measure: Measure, leastSlack: number): Aim => {
    const mean = total[measure] / total.tables;
    const areAlike = cells.every((cell) => cell[measure] <= ALIKE_RATIO * mean * cell.tables);
    const amounts = cells.map((cell) => cell[measure]);
    // For equal tables, the target is rounded down to whole tables, as in the planner's forecast.
    const target = areAlike ? mean * tables : fairPart(amounts, total[measure], parts);
    const unit = Math.max(1, total[measure] / parts);
    const largest = Math.max(...amounts);
    const giant = largest > unit ? largest : Infinity;
    return { target, giant, slack: Math.max(leastSlack, SLACK_SHARE * unit), unit };
  };
  return {
    bytes: aimFor('bytes', SLACK_BYTES),
    writes: aimFor('writes', SLACK_ROWS),
    tables: { target: tables, giant: Infinity, slack: 0, unit: total.tables / parts },
    mostTables: total.tables - (parts - 1),
  };
}

/** Each giant is a part by itself, so the other tables share the other parts. */
function fairPart(amounts: readonly number[], total: number, parts: number): number {
  let rest = total;
  let partsLeft = parts;
  for (const amount of amounts.toSorted((a, b) => b - a)) {
    if (partsLeft === 1 || amount <= rest / partsLeft) break;
    rest -= amount;
    partsLeft--;
  }
  return rest / partsLeft;
}

function squaredError(amount: number, { target, giant, slack, unit }: Aim): number {
  const error = Math.max(0, Math.abs(amount - target) - slack) / unit;
  const asGiant = (amount - giant) / unit;
  return Math.min(error * error, asGiant * asGiant + GIANT_COST);
}

/** Sets `sum` to `base` plus `sign` times `cell`. */
function setSum(sum: Amount, base: Amount, cell: Amount, sign: number): void {
  sum.bytes = base.bytes + sign * cell.bytes;
  sum.writes = base.writes + sign * cell.writes;
  sum.tables = base.tables + sign * cell.tables;
}

/** Changes the side of all cells from `first` to `last`, or of only those two. */
interface Flip {
  readonly kind: 'range' | 'pair';
  readonly first: number;
  readonly last: number;
}

/** The cells that move. */
class Selection {
  readonly #cells: readonly Cell[];
  readonly #goal: Goal;
  readonly #isMoving: boolean[];

  /** At first, the tables from position `start` on move. */
  constructor(cells: readonly Cell[], goal: Goal, start: number) {
    this.#cells = cells;
    this.#goal = goal;
    this.#isMoving = cells.map(({ from }) => from >= start);
  }

  amount(): Amount {
    const sum = { bytes: 0, writes: 0, tables: 0 };
    for (const [i, cell] of this.#cells.entries()) if (this.#isMoving[i]) setSum(sum, sum, cell, 1);
    return sum;
  }

  runs(): Run[] {
    const runs: Run[] = [];
    for (const [i, { from, tables }] of this.#cells.entries()) {
      if (!this.#isMoving[i]) continue;
      const continued = runs.at(-1)?.to === from ? runs.pop() : undefined;
      runs.push({ from: continued?.from ?? from, to: from + tables });
    }
    return runs;
  }

  cost(countWeight: number): number {
    const cuts = this.#cells.filter((_, i) => this.#cutsAddedAt(i) < 0).length;
    return this.#errorOf(this.amount(), countWeight) + cuts * CUT_COST;
  }

  *improve(countWeight: number): Generator<void> {
    for (let flips = 0; flips < MAX_FLIPS; flips++) {
      const flip = yield* this.#bestFlip(countWeight);
      if (flip === undefined) return;
      const { kind, first, last } = flip;
      for (let i = first; i <= last; i++)
        if (kind === 'range' || i === first || i === last) this.#isMoving[i] = !this.#isMoving[i];
    }
  }

  /** Undefined if no flip lowers the cost. */
  *#bestFlip(countWeight: number): Generator<void, Flip | undefined> {
    const cells = this.#cells;
    const now = this.amount();
    let best: Flip | undefined;
    let lowest = this.#errorOf(now, countWeight) - LEAST_GAIN;
    const improves = (amount: Amount, addedCuts: number): boolean => {
      const cost = this.#errorOf(amount, countWeight) + addedCuts * CUT_COST;
      if (cost >= lowest) return false;
      lowest = cost;
      return true;
    };
    const tryFrom = (anchor: number, direction: 1 | -1): void => {
      const withRange = { ...now };
      const withAnchor = { ...now };
      const withPair = { ...now };
      setSum(withAnchor, now, cells[anchor]!, this.#signOf(anchor));
      for (let end = anchor; end >= 0 && end < cells.length; end += direction) {
        const first = Math.min(anchor, end);
        const last = Math.max(anchor, end);
        const outerCuts = this.#cutsAddedAt(first) + this.#cutsAddedAt(last + 1);
        setSum(withRange, withRange, cells[end]!, this.#signOf(end));
        if (improves(withRange, outerCuts)) best = { kind: 'range', first, last };
        // Two neighbours are a range.
        if (last <= first + 1) continue;
        const innerCuts = this.#cutsAddedAt(first + 1) + this.#cutsAddedAt(last);
        setSum(withPair, withAnchor, cells[end]!, this.#signOf(end));
        if (improves(withPair, outerCuts + innerCuts)) best = { kind: 'pair', first, last };
      }
    };
    const spacing = Math.ceil(cells.length / ANCHORS);
    for (let anchor = 0; anchor < cells.length; anchor++) {
      const isAtEdge = this.#cutsAddedAt(anchor) <= 0 || this.#cutsAddedAt(anchor + 1) <= 0;
      if (!isAtEdge && anchor % spacing !== 0) continue;
      tryFrom(anchor, 1);
      tryFrom(anchor, -1);
      yield;
    }
    return best;
  }

  #errorOf({ bytes, writes, tables }: Amount, countWeight: number): number {
    const goal = this.#goal;
    if (tables < 1 || tables > goal.mostTables) return Infinity;
    const ofLoads = squaredError(bytes, goal.bytes) + squaredError(writes, goal.writes);
    return ofLoads + countWeight * squaredError(tables, goal.tables);
  }

  /** Whether a flip adds cell `i` to the part, or subtracts it. */
  #signOf(i: number): number {
    return this.#isMoving[i] ? -1 : 1;
  }

  /** How the number of cuts changes between cell `i` and the one before, if one of them flips. */
  #cutsAddedAt(i: number): number {
    if (i === 0 || i === this.#cells.length) return 0;
    return this.#isMoving[i] === this.#isMoving[i - 1] ? 1 : -1;
  }
}
