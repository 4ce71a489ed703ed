import type { Clock } from '@tdnode/common';
import { encodeMeasures, operatorsOf, type Measures } from '../../physical/measures.ts';
import type { PhysicalNode } from '../../physical/nodes.ts';
import { Profiler } from '../host/profiler.ts';

/** Measures a part, whose source and operators take turns with the engine's other work. */
export class PartProfile {
  readonly profiler: Profiler;
  readonly #clock: Pick<Clock, 'monotonic'>;
  /** Of the leaf that stands for the source. */
  readonly #source: Measures;

  constructor(root: PhysicalNode, clock: Pick<Clock, 'monotonic'>) {
    this.profiler = new Profiler(root, clock);
    this.#clock = clock;
    const leaf = operatorsOf(root).find(
      (node) => node.kind === 'partInput' && node.sent === undefined,
    );
    this.#source = this.profiler.measuresOf(leaf);
  }

  /** Runs one step of the source, whose time counts as that of its leaf. */
  stepSource<Step>(source: { next(): Step }): Step {
    const startMs = this.#clock.monotonic();
    const step = source.next();
    this.#source.ownMs += this.#clock.monotonic() - startMs;
    return step;
  }

  /** Runs one slice of the operators. */
  async runSlice(slice: () => Promise<void>): Promise<void> {
    this.profiler.resume();
    await slice();
    this.profiler.suspend();
  }

  /** The part's last batch. */
  encode(): Uint8Array {
    return encodeMeasures(this.profiler.result());
  }
}
