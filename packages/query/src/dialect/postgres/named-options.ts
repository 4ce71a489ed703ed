import type { Call } from '@tdnode/sql';
import type { Expr } from '../../logical/expr.ts';
import { badArgument } from '../../scalar/literals.ts';

/** The bound arguments of a call. The parser has left names only where a position could mean several things. */
export interface CallArguments {
  readonly positional: readonly Expr[];
  readonly named: ReadonlyMap<string, Expr>;
}

export function callArguments({ argumentNames = [] }: Call, args: readonly Expr[]): CallArguments {
  const positional: Expr[] = [];
  const named = new Map<string, Expr>();
  for (const [at, arg] of args.entries()) {
    const name = argumentNames[at];
    if (name === undefined) positional.push(arg);
    else named.set(name, arg);
  }
  return { positional, named };
}

/** An option that may be given by its name, or else by its position. Throws TaosError for both. */
export function optionOf(
  { named }: CallArguments,
  name: string,
  byPosition: Expr | undefined,
): Expr | undefined {
  if (byPosition !== undefined && named.has(name))
    throw badArgument(`the argument ${name} is given by its position and by its name`);
  return byPosition ?? named.get(name);
}
