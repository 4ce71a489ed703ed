/**
 * Preloaded into every thread of a taosd (`node --import`): shifts the wall clock by CLOCK_OFF_MS
 * while the file CLOCK_OFF_WHILE exists. This simulates a board without a clock battery before its
 * first NTP sync.
 */
import { existsSync } from 'node:fs';

const { CLOCK_OFF_MS, CLOCK_OFF_WHILE } = process.env;
const LOOK_EVERY_MS = 20;
const rightNow = Date.now;
let offMs = 0;
let lookedAt = -Infinity;

Date.now = () => {
  const time = performance.now();
  if (time - lookedAt > LOOK_EVERY_MS) {
    lookedAt = time;
    offMs = existsSync(CLOCK_OFF_WHILE) ? Number(CLOCK_OFF_MS) : 0;
  }
  return rightNow() + offMs;
};
