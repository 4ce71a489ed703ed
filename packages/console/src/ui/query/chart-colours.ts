/** One colour per line: the style sheet's database hues, then lighter ones for dashed lines. */
const HUES = [200, 42, 295, 150, 350, 255, 100, 20];
const COLOURS = [
  ...HUES.map((hue, i) => `oklch(${i === HUES.length - 1 ? '0.55 0.03' : '0.62 0.14'} ${hue})`),
  ...HUES.map((hue) => `oklch(0.73 0.17 ${hue + 20})`),
];

/** Later lines are dashed. */
export const SOLID_LINES = HUES.length;

/** The colour of a line, or of a column's bars. */
export function colourOf(line: number): string {
  return COLOURS[line % COLOURS.length]!;
}
