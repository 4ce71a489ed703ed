/**
 * Checks that the requests to a few rows are linearizable: each must seem to take effect at one
 * moment between its start and its end. A write that failed may take effect once, at any later
 * time, or never.
 *
 * The check follows the history in time and keeps every state that explains it so far. A request is
 * applied only when it or a concurrent one ends, so the number of states depends on the number of
 * clients and not on the length of the history.
 */
import { isDeepStrictEqual } from 'node:util';

/** The value of each row that exists, by row number. */
export type Rows = Readonly<Record<number, number>>;

/** An insert overwrites its rows, with values that no other insert has. A delete removes all rows. */
export type Effect =
  | { readonly kind: 'insert' | 'read'; readonly rows: Rows }
  | { readonly kind: 'delete' };

export type Request = Effect & {
  readonly start: number;
  /** `UNKNOWN` for a write that failed. */
  readonly end: number;
};

export const UNKNOWN = Infinity;

interface State {
  readonly rows: Rows;
  /** The running requests that have not taken effect, in the order of their starts. */
  readonly waiting: readonly Request[];
  /** The failed deletes that may still take effect. They are all alike, so a count is enough. */
  readonly spareDeletes: number;
}

/** The first request whose end no order explains; undefined if the history is linearizable. No rows exist at first. */
export function findViolation<R extends Request>(history: readonly R[]): R | undefined {
  let states: State[] = [{ rows: {}, waiting: [], spareDeletes: 0 }];
  for (const { request, isEnd } of eventsOf(history)) {
    if (isEnd) states = afterEnd(states, request);
    else states = states.map((state) => afterStart(state, request));
    if (states.length === 0) return request;
  }
  return undefined;
}

function eventsOf<R extends Request>(history: readonly R[]): { request: R; isEnd: boolean }[] {
  const seen = new Set(
    history.flatMap((request) => (request.kind === 'read' ? Object.values(request.rows) : [])),
  );
  // A failed insert that no read has seen explains nothing, and would multiply the states.
  const isIrrelevant = (request: Request): boolean =>
    request.kind === 'insert' &&
    request.end === UNKNOWN &&
    !Object.values(request.rows).some((value) => seen.has(value));
  return history
    .filter((request) => !isIrrelevant(request))
    .flatMap((request) => [
      { request, at: request.start, isEnd: false },
      { request, at: request.end, isEnd: true },
    ])
    .filter(({ at }) => at !== UNKNOWN)
    .toSorted((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd));
}

function afterStart(state: State, request: Request): State {
  if (request.kind === 'delete' && request.end === UNKNOWN)
    return { ...state, spareDeletes: state.spareDeletes + 1 };
  return { ...state, waiting: [...state.waiting, request] };
}

/** Applies waiting requests in every order, until `ended` has taken effect. */
function afterEnd(states: readonly State[], ended: Request): State[] {
  const reached = new Map<string, State>();
  const visit = (state: State): void => {
    const key = JSON.stringify([state.rows, state.waiting]);
    const known = reached.get(key);
    // The state with more deletes to spare explains all that the other does.
    if (known !== undefined && known.spareDeletes >= state.spareDeletes) return;
    reached.set(key, state);
    if (state.waiting.includes(ended)) for (const next of successorsOf(state)) visit(next);
  };
  states.forEach(visit);
  return [...reached.values()].filter(({ waiting }) => !waiting.includes(ended));
}

function* successorsOf(state: State): Generator<State> {
  for (const request of state.waiting) {
    const rows = rowsAfter(state.rows, request);
    const waiting = state.waiting.filter((other) => other !== request);
    if (rows !== undefined) yield { ...state, rows, waiting };
  }
  if (state.spareDeletes > 0) yield { ...state, rows: {}, spareDeletes: state.spareDeletes - 1 };
}

/** Undefined for a read that has returned other rows. */
function rowsAfter(rows: Rows, effect: Effect): Rows | undefined {
  switch (effect.kind) {
    case 'insert':
      return { ...rows, ...effect.rows };
    case 'delete':
      return {};
    case 'read':
      return isDeepStrictEqual(effect.rows, rows) ? rows : undefined;
  }
}
