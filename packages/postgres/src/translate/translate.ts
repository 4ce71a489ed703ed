/**
 * Translates a tree in PostgreSQL's syntax to one in TDnode's, which can be planned, and printed as
 * text that every dnode reads. Pure.
 */
import {
  parseExpressionText,
  type Expression,
  type SelectStatement,
  type Statement,
} from '@tdnode/sql';
import { translateNode } from './expressions.ts';
import { literal } from './nodes.ts';
import type { Member, Scope, TranslationSession } from './scope.ts';
import { isAlwaysEmpty, translateSelect, withTypedNulls } from './selects.ts';
import { TreeSize } from './tree-size.ts';

/** Their texts are constants of this package. */
const templates = new Map<string, Expression>();

class Translator implements Scope {
  readonly session: TranslationSession;
  readonly members: readonly Member[];
  /** Inside a template, its arguments. */
  readonly #args: readonly Expression[] | undefined;
  /** Of the whole statement so far. */
  readonly #size: TreeSize;

  constructor(
    session: TranslationSession,
    size: TreeSize,
    members: readonly Member[] = [],
    args?: readonly Expression[],
  ) {
    this.session = session;
    this.members = members;
    this.#size = size;
    this.#args = args;
  }

  within(member: Member): Scope {
    return new Translator(this.session, this.#size, [...this.members, member], this.#args);
  }

  translate(expression: Expression): Expression {
    this.#size.addNode(expression);
    const isArgument =
      this.#args !== undefined && expression.kind === 'column' && /^_\d$/.test(expression.name);
    if (isArgument) {
      const argument = this.#args[Number(expression.name[1]) - 1]!;
      this.charge([argument]);
      return argument;
    }
    if (expression.kind === 'subquery' && isAlwaysEmpty(expression.select, this))
      return literal(null, expression);
    const node = translateNode(expression, this);
    if (!('select' in expression)) return this.#size.checkHeight(node);
    const select = translateSelect(expression.select, this).node;
    return { ...(node as typeof expression), select };
  }

  expand(template: string, args: readonly Expression[]): Expression {
    const parsed = templates.getOrInsertComputed(template, parseTemplate);
    return new Translator(this.session, this.#size, [], args).translate(parsed);
  }

  charge(expressions: readonly Expression[]): void {
    for (const expression of expressions) this.#size.addTree(expression);
  }
}

/** Throws TaosError for what has no equivalent. */
export function translateStatement(statement: Statement, session: TranslationSession): Statement {
  const translated = translatePart(
    statement,
    '',
    new Translator(session, new TreeSize()),
  ) as Statement;
  const { precision = 'us' } = session;
  if (translated.kind !== 'select') return translated;
  // The values of an insert are computed for its table.
  const keepsLogicalTypes = session.precision === undefined || undefined;
  return withTypedNulls({ precision, keepsLogicalTypes, ...translated });
}

/** Translates an expression that names no column of the catalog. Throws TaosError. */
export function translateExpression(
  expression: Expression,
  session: TranslationSession,
): Expression {
  return new Translator(session, new TreeSize()).translate(expression);
}

/** Finds the selects, conditions and table names of any statement, so that no kind can be forgotten. */
function translatePart(part: unknown, key: string, scope: Scope): unknown {
  if (key === 'db' && part === 'public') return scope.session.publicSchema;
  if (typeof part !== 'object' || part === null) return part;
  if (Array.isArray(part)) return part.map((item) => translatePart(item, key, scope));
  if ('branches' in part && 'kind' in part && part.kind === 'select')
    return translateSelect(part as SelectStatement, scope).node;
  if ('kind' in part && ['where', 'condition', 'expression'].includes(key))
    return scope.translate(part as Expression);
  return Object.fromEntries(
    Object.entries(part).map(([name, value]) => [name, translatePart(value, name, scope)]),
  );
}

function parseTemplate(template: string): Expression {
  return parseExpressionText(template, { postgres: { parameters: [] } });
}
