/**
 * The codes of characters. Letters are in lower case. This file must import nothing, so that the
 * bundler puts the numbers themselves into the loops of the INSERT parser.
 */
export const TAB = 9,
  LINE_FEED = 10,
  VERTICAL_TAB = 11,
  CARRIAGE_RETURN = 13,
  SPACE = 32,
  DOUBLE_QUOTE = 34,
  DOLLAR = 36,
  PERCENT = 37,
  QUOTE = 39,
  OPEN = 40,
  CLOSE = 41,
  STAR = 42,
  PLUS = 43,
  COMMA = 44,
  MINUS = 45,
  POINT = 46,
  SLASH = 47,
  DIGIT_0 = 48,
  DIGIT_9 = 57,
  SEMICOLON = 59,
  BACKSLASH = 92,
  UNDERSCORE = 95,
  BACKQUOTE = 96,
  LETTER_A = 97,
  LETTER_E = 101,
  LETTER_F = 102,
  LETTER_N = 110,
  LETTER_R = 114,
  LETTER_T = 116,
  LETTER_X = 120;

/** Setting this bit turns a letter into lower case. */
export const LOWER_CASE = 32;
