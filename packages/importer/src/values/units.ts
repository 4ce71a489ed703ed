/** Numbers that are written with their unit, such as `1.20 kW`. */

/** The two parts of such a field. */
export interface Quantity {
  readonly number: string;
  readonly unit: string;
}

/** The powers of ten of the metric prefixes. */
const PREFIXES: Readonly<Record<string, number>> = {
  '': 0,
  n: -9,
  μ: -6,
  u: -6,
  m: -3,
  c: -2,
  h: 2,
  k: 3,
  M: 6,
  G: 9,
};
/** Only these take a prefix, since `min` and `mph` are no thousandths. */
const METRIC = /^([nμumchkMG]?)(W|Wh|VA|VAh|var|varh|V|A|Ah|Ω|J|N|Hz|Pa|bar|g|m|s|l|L)$/;
const QUANTITY =
  /^([+−-]?[\d.,'’ \u00a0\u202f]{0,30}\d(?:[eE][+-]?\d{1,3})?)\s?([\p{L}\p{Sc}%‰°℃℉][\p{L}/²³23°%·]{0,11})$/u;

/** Undefined if the text is not digits with a unit after them. */
export function quantityOf(text: string): Quantity | undefined {
  const match = QUANTITY.exec(text);
  // The end of `1e3` is no unit.
  if (match === null || /^e\d+$/i.test(match[2]!)) return undefined;
  return { number: match[1]!, unit: match[2]! };
}

/** The known unit in a label such as `power (kW)`, `power_kW` or `[°F]`. */
export function unitInLabel(label: string): string | undefined {
  const [, enclosed, suffix] =
    /[([] ?([^\s()[\]]{1,5}) ?[)\]]|[ _]([^\s_()[\]]{2,5})$/u.exec(label) ?? [];
  // Without brackets, a single letter is more often a name, as in `phase A`.
  const unit = (enclosed ?? suffix ?? '').normalize('NFKC');
  return METRIC.test(unit) || /^(?:°[CF]|K)$/u.test(unit) ? unit : undefined;
}

/** The power of ten that converts one unit to another; undefined if there is none. */
export function exponentBetween(from: string, to: string): number | undefined {
  // µ, Ω and °C each have two spellings in Unicode.
  const [source, target] = [from.normalize('NFKC'), to.normalize('NFKC')];
  if (source === target) return 0;
  const [, sourcePrefix = '', sourceBase] = METRIC.exec(source) ?? [];
  const [, targetPrefix = '', targetBase] = METRIC.exec(target) ?? [];
  if (sourceBase === undefined || sourceBase !== targetBase) return undefined;
  return PREFIXES[sourcePrefix]! - PREFIXES[targetPrefix]!;
}

/** Multiplies a number by a power of ten in its text, since 1.005 × 1000 is not 1005 in doubles. */
export function scaled(literal: string, exponent: number): string {
  if (exponent === 0) return literal;
  const [digits, own = '0'] = literal.split(/e/i);
  return String(Number(`${digits}e${Number(own) + exponent}`));
}

/** Whether a text is a number with a unit or with other marks, as are `980 W`, `$5`, `<0.1`, `(12)` and `12-`. */
export function isMarkedNumber(text: string): boolean {
  return (
    quantityOf(text) !== undefined || /^(?:-?[\p{Sc}<>] ?[\d.,]+|\([\d.,]+\)|[\d.,]+-)$/u.test(text)
  );
}
