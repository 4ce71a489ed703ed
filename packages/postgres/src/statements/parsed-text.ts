import {
  TreeShapes,
  parseStatement,
  withValues,
  type Parameter,
  type SelectStatement,
  type Statement,
} from '@tdnode/sql';
import type { TranslationSession } from '../translate/scope.ts';
import { translateExpression, translateStatement } from '../translate/translate.ts';
import { SharedTrees } from './shared-trees.ts';

/** Longer values must not stay in memory. */
const MAX_KEPT_VALUE_LENGTH = 256;

/** A translated select that has a shape, without its where clause, and what it was translated for. */
interface Template {
  readonly select: SelectStatement;
  readonly types: readonly string[];
  /** The values of the parameters that are used outside the where clause. */
  readonly fixed: ReadonlyMap<number, string>;
}

/** The parts of a session that do not tie a template to it. */
const NEUTRAL: ReadonlySet<keyof TranslationSession> = new Set(['precision', 'ownTables']);

const shared = new SharedTrees<ParsedText>();
const shapes = new TreeShapes();

/** A statement's tree with parameters, from which the tree of each run is made, in any session. */
export class ParsedText {
  readonly text: string;
  readonly tree: Statement;
  #template: Template | undefined;
  #hasRun = false;

  /** Throws TaosError. */
  static of(text: string): ParsedText {
    return shared.get(text, (own) => new ParsedText(own)) ?? new ParsedText(text);
  }

  private constructor(text: string) {
    this.text = text;
    this.tree = parseStatement(text, { postgres: { parameters: [] } });
  }

  /** The tree with values. Those of clauses such as `limit` are no nodes, so only the parser can put them in. */
  bound(parameters: readonly Parameter[]): Statement {
    if (parameters.length === 0) return this.tree;
    return parseStatement(this.text, { postgres: { parameters } });
  }

  /** The tree that the coordinator runs. Throws TaosError. */
  translated(parameters: readonly Parameter[], session: TranslationSession): Statement {
    const template = this.#template;
    if (template === undefined || !fits(template, parameters))
      return this.#translateWhole(parameters, session);
    const { select } = template;
    const written = (this.tree as SelectStatement).branches[0]!.where;
    if (written === undefined) return select;
    const where = translateExpression(withValues(written, parameters, { arrayItems: 0 }), session);
    return { ...select, branches: [{ ...select.branches[0]!, where }] };
  }

  #translateWhole(parameters: readonly Parameter[], session: TranslationSession): Statement {
    // Most texts run only once.
    if (!this.#hasRun) {
      this.#hasRun = true;
      return shapes.assign(translateStatement(this.bound(parameters), session));
    }
    let readsSession = (session.ownTables?.length ?? 0) > 0;
    const watched = new Proxy(session, {
      get(_, name: keyof TranslationSession) {
        readsSession ||= !NEUTRAL.has(name);
        return session[name];
      },
    });
    const statement = shapes.assign(translateStatement(this.bound(parameters), watched));
    if (statement.kind === 'select' && statement.shape !== undefined && !readsSession)
      this.#remember(statement, parameters);
    return statement;
  }

  #remember(select: SelectStatement, parameters: readonly Parameter[]): void {
    const branch = select.branches[0]!;
    const [from] = branch.from;
    // Such a condition is not a translation of the written one alone.
    const isRewritten = branch.where?.kind === 'bool' || from?.db === 'pg_catalog';
    // NULL and arrays change the form of a condition.
    const texts = parameters.map((parameter) => ('text' in parameter ? parameter.text : undefined));
    if (isRewritten || texts.includes(undefined)) return;
    const { start = 0, end = 0 } = (this.tree as SelectStatement).branches[0]!.where ?? {};
    const fixed = new Map<number, string>();
    for (const { index: position, 1: number } of this.text.matchAll(/\$(\d+)/g)) {
      const index = Number(number) - 1;
      const text = texts[index];
      if (text === undefined || (position >= start && position < end)) continue;
      if (text.length > MAX_KEPT_VALUE_LENGTH) return;
      fixed.set(index, text);
    }
    this.#template = {
      select: { ...select, branches: [{ ...branch, where: undefined }] },
      types: parameters.map(typeOf),
      fixed,
    };
  }
}

function typeOf(parameter: Parameter): string {
  return ('sentAs' in parameter ? parameter.sentAs : undefined) ?? parameter.type;
}

function fits({ types, fixed }: Template, parameters: readonly Parameter[]): boolean {
  const fitsAt = (parameter: Parameter, i: number): boolean =>
    typeOf(parameter) === types[i] &&
    'text' in parameter &&
    parameter.text === (fixed.get(i) ?? parameter.text);
  return parameters.every(fitsAt);
}
