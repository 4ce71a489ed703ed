import type { Socket } from 'node:net';
import type { Logger, VgId } from '@tdnode/common';
import { ThreadLinks, type LinkHandler, type LinkSettings, type ThreadLink } from '@tdnode/sync';
import { IncomingFrames } from './incoming-frames.ts';
import type { FrameShortcut } from './outgoing-frames.ts';
import type { Scheduler } from './port.ts';
import type { ToEngine } from './protocol.ts';

/** Dependencies of `EngineLinks`. */
export interface EngineLinksOptions {
  readonly index: number;
  readonly logger: Logger;
  readonly scheduler: Pick<Scheduler, 'soon'>;
  /** Called after frames have arrived. It must `take` them. */
  readonly onFrames: () => void;
}

/**
 * An engine's own connections, over which its replicas send to the engine of their vgroup on each
 * other dnode. Frames without such a connection pass through the main thread, so a frame may
 * overtake another, which replication tolerates.
 */
export class EngineLinks implements FrameShortcut {
  readonly #links: ThreadLinks<LinkHandler & Pick<ThreadLink, 'send'>>;
  readonly #incoming = new IncomingFrames();

  constructor({ index, logger, scheduler, onFrames }: EngineLinksOptions) {
    const onFrame = (vgId: number, bytes: Uint8Array): void => {
      // The frames of all sockets that are readable now share an iteration of the engine.
      if (this.#incoming.isEmpty) scheduler.soon(onFrames);
      this.#incoming.add(vgId as VgId, bytes);
    };
    this.#links = new ThreadLinks({
      thread: { kind: 'engine', index },
      logger,
      handlerOf: (link) => ({ send: (...frame) => link.send(...frame), onFrame }),
    });
  }

  /** See `ThreadLinks.update`. */
  update(settings: LinkSettings): void {
    this.#links.update(settings);
  }

  /** See `ThreadLinks.adopt`. */
  adopt(socket: Socket): Promise<void> {
    return this.#links.adopt(socket);
  }

  /**
   * Removes the frames that have arrived, and returns them as messages for the engine. The engine
   * must get them before any `peerLost`, because a frame after that would make the lost dnode look
   * alive again.
   */
  take(): ToEngine[] {
    return this.#incoming.isEmpty ? [] : [{ kind: 'frames', runs: this.#incoming.take() }];
  }

  isOffered(peer: number): boolean {
    return this.#links.isOffered(peer);
  }

  send(peer: number, vgId: VgId, bytes: Uint8Array, lane: 'live' | 'lazy'): boolean {
    const link = this.#links.to(peer, vgId);
    link?.send(vgId, [bytes], lane); // a full queue loses the frame, and replication resends it
    return link !== undefined;
  }

  flush(): void {
    this.#links.flush();
  }

  /** Ends all connections. */
  close(): Promise<void> {
    return this.#links.close();
  }
}
