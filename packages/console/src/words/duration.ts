/** Durations in words, in the largest unit that divides them. */
import { inLargestUnit } from '../model/format.ts';

const CHINESE_UNITS = { day: '天', hour: '小时', minute: '分钟', second: '秒' } as const;

/** `6 hours`. */
export function durationEn(ms: number): string {
  const [amount, unit] = inLargestUnit(ms);
  return `${amount} ${unit}${amount === 1 ? '' : 's'}`;
}

/** `6 小时`. */
export function durationZh(ms: number): string {
  const [amount, unit] = inLargestUnit(ms);
  return `${amount} ${CHINESE_UNITS[unit]}`;
}
