/** Generates conditions with comments, escapes, quoted names, subqueries and bound values. */
import { Dice } from '../dice.ts';
import { FIRST_MS, IDS, NOTES, SITES } from './tables.ts';

/** How a condition is written, and what it may have. */
export interface ConditionForm {
  readonly syntax: 2 | 3 | 3.3 | 'postgres';
  readonly hasSubqueries: boolean;
  readonly hasParameters: boolean;
}

/** A condition on `m`, with the values of its placeholders. */
export interface Condition {
  readonly text: string;
  readonly values: readonly (string | number)[];
}

/** `<rule>` stands for one of its alternatives, or for a value. A `test` also fits `active`. */
const GRAMMAR: Readonly<Record<string, readonly string[]>> = {
  condition: [
    '<part>',
    '<part> AND <part>',
    '<part> or <part>',
    'not (<part>)',
    '(<part> or <part>) and <part>',
  ],
  own: [
    '<test>',
    '<test>',
    '<test>',
    'tbname in (<table>, <table>)',
    'site = <site> and ts >= <time>',
    'ts < <time>',
  ],
  test: [
    'id <comparison> <id>',
    'id % 3 = <small>',
    'ID not between <small> and <id>',
    '`Odd name` in (<small>, <small>)',
    '<temperature> > - <small>',
    'site = <site>',
    '<site> <> site',
    'note in (<note>, <note>, <note>)',
    'coalesce(note, <note>) <comparison> <note>',
    'note not like <pattern>',
    'note like <pattern>',
    'note <matches> <regex>',
    'case site when <site> then 0 else id end < <id>',
    "cast(ts as varchar(32)) like '%2%0'",
  ],
  subquery: [
    'id in (select id from active where <test>)',
    'id not in (SELECT id FROM active WHERE <test> or <test>)',
    'site in (select site from active where <test>)',
    'note in (select case when <test> then <note> else note end from active)',
    'id > (select min(id) from m where <test>)',
    'id <= all (select max(id) from active where <test> and <test>)',
    'exists (select 1 from active a where a.id = m.id + 1 and a.note <> <note>)',
    'id in (with `Some` as (select id as `Id` from active where <test>) select `Id` from `Some`)',
    'id in (select id from active where <test> union select id + 1 from m where <test>)',
    'id in (select id from active where <test> order by ts desc limit 3)',
  ],
  comparison: ['=', '<>', '!=', '<', '>='],
  regex: ["'^N'", String.raw`'^\d+$'`, String.raw`'\\'`, "''''"],
};
const STRINGS: Readonly<Record<string, readonly string[]>> = {
  site: SITES,
  note: NOTES,
  table: SITES.map((_, i) => `t${i}`),
  pattern: ['N%', '5\\%', '5%', 'a\t_', "%'%", '%\\_'],
  time: IDS.map((id) => new Date(FIRST_MS + id * 1000).toISOString()),
};
const COMMENTS = ["-- don't lose these\n", "/* Ann's list */ ", '/* 5" ? */ ', '-- `\n'];

/** The same seed and form give the same condition. */
export function generateCondition(seed: number, form: ConditionForm): Condition {
  const writer = new ConditionWriter(new Dice(seed), form);
  const text = writer.write('condition');
  return { text, values: writer.values };
}

class ConditionWriter {
  readonly values: (string | number)[] = [];
  readonly #dice: Dice;
  readonly #form: ConditionForm;

  constructor(dice: Dice, form: ConditionForm) {
    this.#dice = dice;
    this.#form = form;
  }

  write(rule: string): string {
    const comment = this.#dice.oneIn(10) ? this.#dice.pick(COMMENTS)! : '';
    return comment + this.#expand(rule);
  }

  #expand(rule: string): string {
    const dice = this.#dice;
    const { syntax, hasSubqueries } = this.#form;
    const nameQuote = syntax === 'postgres' ? '"' : '`';
    if (rule === 'part') return this.write(hasSubqueries && dice.oneIn(2) ? 'subquery' : 'own');
    if (rule === 'matches') return syntax === 'postgres' ? '~' : 'match';
    if (rule === 'temperature') return syntax === 3.3 ? '温度' : `${nameQuote}温度${nameQuote}`;
    if (rule === 'id') return this.#value(dice.pick(IDS)!);
    if (rule === 'small') return this.#value(dice.pick([0, 1, 2])!);
    if (rule in STRINGS) return this.#value(dice.pick(STRINGS[rule]!)!);
    return dice
      .pick(GRAMMAR[rule]!)!
      .replaceAll('`', nameQuote)
      .replaceAll(/<(\w+)>/gu, (_, inner: string) => this.write(inner));
  }

  #value(value: string | number): string {
    const { syntax, hasParameters } = this.#form;
    if (hasParameters && this.#dice.oneIn(3)) {
      const number = this.values.push(value);
      if (syntax !== 'postgres') return '?';
      return typeof value === 'number' ? `$${number}::int` : `$${number}`;
    }
    return typeof value === 'number' ? String(value) : this.#string(value);
  }

  /** In dialect 2, `\t` is not a tab, but it is the text of another note. */
  #string(value: string): string {
    const isPostgres = this.#form.syntax === 'postgres';
    if (this.#dice.oneIn(3)) return `'${value.replaceAll("'", "''")}'`;
    const escaped = value.replaceAll(/['"\\]/gu, '\\$&').replaceAll('\t', '\\t');
    if (isPostgres) return `E'${escaped}'`;
    return this.#dice.oneIn(3) ? `"${escaped}"` : `'${escaped}'`;
  }
}
