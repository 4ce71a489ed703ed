import type { ReplicaId } from '../core/types.ts';
import type { RefillMachine, SnapshotSource, Supply } from '../driver/state-machine.ts';
import type { SnapshotFrame, SendFrame } from './frames.ts';
import type { FileSource } from './source.ts';

/** A request that is not repeated within this many ticks is dropped. */
const SILENT_TICKS = 30;

/** What the supplier needs from its replica. */
export interface SupplierServices {
  readonly machine: RefillMachine;
  readonly send: SendFrame;
  /** Offers the files to the requester, and returns the transfer that serves them. */
  readonly serve: (to: ReplicaId, offerId: number, files: SnapshotSource) => FileSource;
  readonly onCorrupt: (name: string) => void;
}

interface Preparation {
  readonly to: ReplicaId;
  readonly supply: Supply;
  silentTicks: number;
}

/**
 * The sending side of refills, which restore another replica's damaged files. It prepares files for
 * each request, which a random id identifies, and serves them like a snapshot.
 */
export class RefillSupplier {
  readonly #services: SupplierServices;
  readonly #preparing = new Map<number, Preparation>();
  readonly #sources = new Map<number, FileSource>();

  constructor(services: SupplierServices) {
    this.#services = services;
  }

  receive(frame: Extract<SnapshotFrame, { kind: 'need' | 'request' | 'done' }>): void {
    const { offerId, from } = frame;
    const source = this.#sources.get(offerId);
    if (frame.kind === 'request') {
      source?.request(frame);
    } else if (frame.kind === 'done') {
      source?.close();
      this.#sources.delete(offerId);
    } else if (source === undefined) {
      const supply =
        this.#preparing.get(offerId)?.supply ?? this.#services.machine.supply(frame.request, from);
      const preparation = { to: from, supply, silentTicks: 0 };
      this.#preparing.set(offerId, preparation);
      const kind = this.#poll(offerId, preparation);
      if (kind !== undefined) this.#services.send(from, { kind, offerId });
    }
  }

  tick(): void {
    for (const [offerId, source] of this.#sources) {
      if (source.tick()) continue;
      source.close();
      this.#sources.delete(offerId);
      if (source.corruptFile !== undefined) this.#services.onCorrupt(source.corruptFile);
    }
    for (const [offerId, preparation] of this.#preparing) {
      if (++preparation.silentTicks < SILENT_TICKS) {
        this.#poll(offerId, preparation);
        continue;
      }
      this.#preparing.delete(offerId);
      preparation.supply.cancel();
    }
  }

  /** Goes on with the reads that have waited for a load. */
  resume(): void {
    for (const source of this.#sources.values()) source.resume();
  }

  get needsTicks(): boolean {
    return this.#sources.size > 0 || this.#preparing.size > 0;
  }

  close(): void {
    for (const source of this.#sources.values()) source.close();
    for (const { supply } of this.#preparing.values()) supply.cancel();
    this.#sources.clear();
    this.#preparing.clear();
  }

  /**
   * Offers the files or declines the request if the outcome is known. Otherwise returns the status
   * that the caller may report to the requester, if any.
   */
  #poll(offerId: number, { to, supply }: Preparation): 'busy' | 'behind' | undefined {
    const outcome = supply.poll();
    if (outcome === 'waiting') return undefined;
    if (outcome === 'working') return 'busy';
    if (outcome === 'behind') return outcome;
    this.#preparing.delete(offerId);
    if (outcome === 'declined') this.#services.send(to, { kind: 'decline', offerId });
    else this.#sources.set(offerId, this.#services.serve(to, offerId, outcome));
    return undefined;
  }
}
