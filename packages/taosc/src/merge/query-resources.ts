import { ScratchDisk, SharedPool, type FileSystem, type PoolSlot } from '@tdnode/common';

/** The folder that sorts spill to. */
export interface SpillFolder {
  readonly folder: string;
  /** The bytes to leave free on its disk. */
  readonly reserveBytes: number;
}

/** One thread's handle to the shared resources. It can be sent to that thread. */
export interface QueryResourcesShare {
  readonly memory: PoolSlot;
  readonly disk: PoolSlot;
  readonly sorts: SpillFolder;
}

/**
 * The budgets that the queries on all threads of a dnode share: memory, and disk space for sorts
 * that spill.
 */
export class QueryResources {
  readonly memory: SharedPool;
  readonly #disk: SharedPool;
  readonly #sorts: SpillFolder;

  /** Creates a dnode's budgets. */
  static of(memoryBytes: number, diskBytes: number, sorts: SpillFolder): QueryResources {
    return new QueryResources(SharedPool.ofSize(memoryBytes), SharedPool.ofSize(diskBytes), sorts);
  }

  /** Attaches to the budgets from the thread that the share was made for. */
  static shared({ memory, disk, sorts }: QueryResourcesShare): QueryResources {
    return new QueryResources(new SharedPool(memory), new SharedPool(disk), sorts);
  }

  private constructor(memory: SharedPool, disk: SharedPool, sorts: SpillFolder) {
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
  newShare(): QueryResourcesShare {
    return { memory: this.memory.newSlot(), disk: this.#disk.newSlot(), sorts: this.#sorts };
  }

  /** Frees everything that a share holds. Called after its thread has exited. */
  releaseShare({ memory, disk }: QueryResourcesShare): void {
    this.memory.releaseSlot(memory);
    this.#disk.releaseSlot(disk);
  }
}
