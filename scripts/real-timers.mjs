// The library's timers, in place of the global ones. A program's tests may replace those with fakes,
// under which no request would be sent.
import * as perfHooks from 'node:perf_hooks';
import * as timers from 'node:timers';

export const {
  setImmediate,
  clearImmediate,
  setTimeout,
  clearTimeout,
  setInterval,
  clearInterval,
} = timers;
export const { performance } = perfHooks;
