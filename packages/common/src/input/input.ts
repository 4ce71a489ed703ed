import type { Account } from '../accounts/account.ts';
import { PAGE_BYTES } from '../accounts/resource-pool.ts';
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';
import type { ScratchDisk } from '../fs/scratch-disk.ts';
import { freeBuffers } from '../threads/free-buffers.ts';
import type { Compression } from './compression.ts';
import { InputClaim } from './input-claim.ts';
import { ReceivedBytes, type Allocate } from './received-bytes.ts';

/** What a transport needs to receive messages. */
export interface Intake {
  /** The caller closes the account. */
  openAccount(user: string): Account;
  /** Where messages wait for which there is no memory. Undefined if there is no such disk. */
  readonly scratch?: ScratchDisk | undefined;
}

/** How long a message may keep others waiting while it arrives. */
const ARRIVAL_MS = 1000;
/** The bytes at either end of a message that `Compression.statedBytes` gets. */
const END_BYTES = 8;

/**
 * One message of a client, from its first byte until it has been handled. It is charged to the
 * resource `input`, by three rules:
 *
 * - While it arrives, it takes only memory that is free, and otherwise goes to a file.
 * - It waits for all that it needs at once, and holds no `input` meanwhile. So messages cannot deadlock.
 * - If its sender or its handling is slow, it leaves its place to others.
 *
 * A message of less than a page never waits and never touches the disk. Calls must not overlap, and
 * closing the account ends a wait.
 */
export class Input {
  readonly #account: Account;
  readonly #maxBytes: number;
  readonly #received = new ReceivedBytes();
  readonly #claim: InputClaim;
  /** Undefined once it has refused a write. */
  #disk: ScratchDisk | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isReleased = false;

  /** The caller appends at most `maxBytes`, and must call `release`. */
  constructor(account: Account, disk: ScratchDisk | undefined, maxBytes: number) {
    this.#account = account;
    this.#disk = disk;
    this.#maxBytes = maxBytes;
    this.#claim = new InputClaim(account);
  }

  get length(): number {
    return this.#received.length;
  }

  /**
   * Takes over the next bytes. With room neither in memory nor on disk, it returns a promise, and
   * the caller must stop reading until that resolves. It may reject with TaosError.
   */
  append(piece: Buffer): Promise<void> | undefined {
    const received = this.#received;
    received.append(piece);
    if (received.memoryBytes < PAGE_BYTES) return undefined;
    const staysOnDisk = received.memoryBytes < received.length && this.#disk !== undefined;
    if (!staysOnDisk && this.#claim.trySet(Math.max(received.memoryBytes, this.#claim.bytes))) {
      this.#watchArrival();
      return undefined;
    }
    if (this.#spill()) return undefined;
    this.#stopTimer();
    return this.#claim.wait(this.#maxBytes, received.memoryBytes).then(() => this.#watchArrival());
  }

  /** Replaces the complete message with its decompressed form. */
  async decompress(compression: Compression): Promise<void> {
    const received = this.#received;
    const { maxBytes } = compression;
    const endBytes = Math.min(END_BYTES, received.length);
    const statedBytes = compression.statedBytes(
      received.copyTo(Buffer.allocUnsafe(endBytes), 0),
      received.copyTo(Buffer.allocUnsafe(endBytes), received.length - endBytes),
    );
    for (const bytes of statedBytes < maxBytes ? [statedBytes, maxBytes] : [maxBytes]) {
      await this.#admit(received.length + bytes);
      const message = received.take();
      const result = await compression.decompress(message, bytes);
      received.append(result ?? message);
      if (result !== undefined) return freeBuffers([message]);
    }
    throw compression.tooLarge();
  }

  /** Returns the complete message when it is its turn. The caller owns the buffer. */
  read(allocate?: Allocate): Buffer | Promise<Buffer> {
    const waiting = this.#admit(this.length);
    return waiting === undefined ? this.#use(allocate) : waiting.then(() => this.#use(allocate));
  }

  /** Gives back the memory and the file. It may be repeated. */
  release(): void {
    this.#isReleased = true;
    this.#disk = undefined;
    this.#stopTimer();
    this.#received.clear();
    this.#claim.release();
  }

  [Symbol.dispose](): void {
    this.release();
  }

  #use(allocate: Allocate | undefined): Buffer {
    this.#claim.beginUse();
    return this.#received.take(allocate);
  }

  #admit(bytes: number): Promise<void> | undefined {
    if (this.#isReleased) throw new TaosError(ErrorCode.TSC_QUERY_CANCELLED);
    this.#stopTimer();
    if (this.#claim.trySet(bytes)) return undefined;
    if (this.#received.memoryBytes >= PAGE_BYTES) this.#spill();
    return this.#claim.wait(bytes, this.#received.memoryBytes);
  }

  #watchArrival(): void {
    if (this.#isReleased) return;
    this.#timer ??= setInterval(() => {
      if (!this.#spill()) this.#claim.setAside(this.#received.memoryBytes);
    }, ARRIVAL_MS).unref();
  }

  #spill(): boolean {
    const disk = this.#disk;
    if (disk === undefined || !this.#received.spill(() => disk.newFile(this.#account))) {
      this.#disk = undefined;
      return false;
    }
    this.#stopTimer();
    this.#claim.release();
    return true;
  }

  #stopTimer(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
