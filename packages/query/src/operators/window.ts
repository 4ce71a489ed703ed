/**
 * Cuts ascending times into interval windows. Fixed windows begin every `step` ticks; windows of
 * days and months follow a zone's wall clock (clock-windows.ts).
 */
import { storedNanoseconds, ticksOfStored } from '@tdnode/common';
import type { FixedWindow, IntervalWindow, Window } from '@tdnode/contracts';
import { clockCutter } from './clock-windows.ts';
import type { WindowCutter } from './window-cutter.ts';

/** Whether the window boundaries are independent of the rows. */
export function isIntervalWindow(
  window: { readonly kind: Window['kind'] } | undefined,
): window is IntervalWindow {
  return window?.kind === 'fixed' || window?.kind === 'days' || window?.kind === 'calendar';
}

/** The cutter of a window clause. */
export function windowCutter(window: IntervalWindow): WindowCutter {
  return window.kind === 'fixed' ? fixedCutter(window) : clockCutter(window);
}

function fixedCutter(window: FixedWindow): WindowCutter {
  if (window.precision === 'ns') return nanosecondCutter(window);
  const { width, step, phase } = window;
  return {
    step,
    overlaps: step !== width,
    first(ts) {
      const before = ts - phase - width;
      const rest = before % step;
      return before - (rest < 0 ? rest + step : rest) + step + phase;
    },
    end: (start) => start + width,
    next: (start) => start + step,
  };
}

/** The fixed cutter for nanoseconds, whose stored times are not ticks. */
function nanosecondCutter(window: FixedWindow): WindowCutter {
  const [width, step, phase] = [BigInt(window.width), BigInt(window.step), BigInt(window.phase)];
  const moved = (start: number, by: bigint): number => storedNanoseconds(ticksOfStored(start) + by);
  return {
    overlaps: step !== width,
    first(ts) {
      const before = ticksOfStored(ts) - phase - width;
      const rest = before % step;
      return storedNanoseconds(before - (rest < 0n ? rest + step : rest) + step + phase);
    },
    end: (start) => moved(start, width),
    next: (start) => moved(start, step),
  };
}
