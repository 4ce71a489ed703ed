import { ScratchDisk, SharedPool, type FileSystem, type PoolPlace } from '@tdnode/common';

/** The folder that sorts spill to. */
export interface SortFolder {
  readonly folder: string;
  /** The bytes to leave free on its disk. */
  readonly reserveBytes: number;
}

/** One thread's handle to the shared resources. It can be sent to that thread. */
export interface RoomShare {
  readonly memory: PoolPlace;
  readonly disk: PoolPlace;
  readonly sorts: SortFolder;
}

/**
 * The budgets that the queries on all threads of a dnode share: memory, and disk space for sorts
 * that spill.
 */
export class QueryRoom {
  readonly memory: SharedPool;
  readonly #disk: SharedPool;
  readonly #sorts: SortFolder;

  /** Creates a dnode's budgets. */
  static of(memoryBytes: number, diskBytes: number, sorts: SortFolder): QueryRoom {
    return new QueryRoom(SharedPool.ofSize(memoryBytes), SharedPool.ofSize(diskBytes), sorts);
  }

  /** Attaches to the budgets from the thread that the share was made for. */
  static shared({ memory, disk, sorts }: RoomShare): QueryRoom {
    return new QueryRoom(new SharedPool(memory), new SharedPool(disk), sorts);
  }

  private constructor(memory: SharedPool, disk: SharedPool, sorts: SortFolder) {
    this.memory = memory;
    this.#disk = disk;
    this.#sorts = sorts;
  }

  /** The bytes in use by all threads. */
  get taken(): { readonly memoryBytes: number; readonly diskBytes: number } {
    return { memoryBytes: this.memory.takenBytes, diskBytes: this.#disk.takenBytes };
  }

  /** The spill disk, for a thread that may block on I/O. Undefined if spilling is disabled. */
  disk(fs: FileSystem): ScratchDisk | undefined {
    if (this.#disk.sizeBytes === 0) return undefined;
    return new ScratchDisk({ fs, pool: this.#disk, ...this.#sorts });
  }

  /** Creates a share for another thread. */
  newShare(): RoomShare {
    return { memory: this.memory.newPlace(), disk: this.#disk.newPlace(), sorts: this.#sorts };
  }

  /** Frees everything that a share holds. Called after its thread has exited. */
  forget({ memory, disk }: RoomShare): void {
    this.memory.forget(memory);
    this.#disk.forget(disk);
  }
}
