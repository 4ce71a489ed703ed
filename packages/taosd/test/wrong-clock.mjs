/**
 * Preloaded into every thread of a taosd (`node --import`): shifts the wall clock by CLOCK_OFF_MS
 * while the file CLOCK_OFF_WHILE exists. This simulates a board without a clock battery before its
 * first NTP sync.
 */
import { existsSync } from 'node:fs';

const { CLOCK_OFF_MS, CLOCK_OFF_WHILE } = process.env;
const POLL_MS = 20;
const realNow = Date.now;
let offMs = 0;
let polledAt = -Infinity;

Date.now = () => {
  const time = performance.now();
  if (time - polledAt > POLL_MS) {
    polledAt = time;
    offMs = existsSync(CLOCK_OFF_WHILE) ? Number(CLOCK_OFF_MS) : 0;
  }
  return realNow() + offMs;
};
