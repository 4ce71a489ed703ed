/** The system calls for Linux's cache of files, which Node.js does not offer. They need koffi. */
import { fstatSync } from 'node:fs';
import { createRequire } from 'node:module';
import type Koffi from 'koffi';

const PROT_READ = 1;
const MAP_SHARED = 1;
const MAP_FAILED = -1;
/** The bit in `mincore`'s byte for a page that says whether it is cached. */
const RESIDENT = 1;
/** Asking about this many more bytes takes about as long as another call. */
const CALL_BYTES = 512 << 10;

/** The values of `posix_fadvise`. */
export const Advice = { random: 1, willNeed: 3, dontNeed: 4 } as const;

/** Bytes `[from, to)` of a file. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** `mincore`'s byte for each page from the position `start` on. */
interface PageMap {
  readonly start: number;
  readonly pages: Uint8Array;
}

type Address = number | bigint;

/** Asks which pages of a file are cached, and advises the kernel. No call waits for data. */
export class CacheCalls {
  readonly advise: (descriptor: number, position: number, length: number, advice: number) => number;
  readonly #mmap: (...parameters: number[]) => Address;
  readonly #munmap: (address: Address, length: number) => number;
  readonly #mincore: (address: Address, length: number, pages: Uint8Array) => number;
  readonly #pageBytes: number;
  #isTruthful: boolean | undefined;

  private constructor(koffi: typeof Koffi) {
    const libc = koffi.load(null);
    this.advise = libc.func('int posix_fadvise(int, int64_t, int64_t, int)');
    this.#mmap = libc.func('intptr_t mmap(intptr_t, size_t, int, int, int, int64_t)');
    this.#munmap = libc.func('int munmap(intptr_t, size_t)');
    this.#mincore = libc.func('int mincore(intptr_t, size_t, _Out_ uint8_t *)');
    this.#pageBytes = libc.func('int getpagesize()')() as number;
  }

  /** Undefined on other systems than 64-bit Linux, and without koffi's binary. */
  static open(): CacheCalls | undefined {
    if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return undefined;
    try {
      return new CacheCalls(createRequire(import.meta.url)('koffi') as typeof Koffi);
    } catch {
      // Files are then loaded without asking what is cached. The server warns of koffi at startup.
      return undefined;
    }
  }

  /** For each span, its whole pages that are not cached. Undefined if the kernel does not tell. */
  missingSpans(descriptor: number, spans: readonly Span[]): Span[][] | undefined {
    this.#isTruthful ??= this.#testTruth(descriptor);
    if (this.#isTruthful !== true) return undefined;
    const from = Math.min(...spans.map((span) => span.from));
    const to = Math.max(...spans.map((span) => span.to));
    const isCompact = to - from <= spans.length * CALL_BYTES;
    const shared = isCompact ? this.#askKernel(descriptor, { from, to }) : undefined;
    const missing: Span[][] = [];
    for (const span of spans) {
      const map = shared ?? this.#askKernel(descriptor, span);
      if (map === undefined) return undefined;
      missing.push(this.#missingIn(map, span));
    }
    return missing;
  }

  /**
   * Tests whether `mincore` can be trusted. Some sandboxes report every page as cached, even one
   * beyond the end of the file.
   */
  #testTruth(descriptor: number): boolean | undefined {
    const from = 2 * fstatSync(descriptor).size + 2 ** 30;
    const map = this.#askKernel(descriptor, { from, to: from + 1 });
    return map && (map.pages[0]! & RESIDENT) === 0;
  }

  #askKernel(descriptor: number, { from, to }: Span): PageMap | undefined {
    const pageBytes = this.#pageBytes;
    const start = from - (from % pageBytes);
    const pages = new Uint8Array(Math.ceil((to - start) / pageBytes));
    const address = this.#mmap(0, to - start, PROT_READ, MAP_SHARED, descriptor, start);
    if (address === MAP_FAILED) return undefined;
    const hasFailed = this.#mincore(address, to - start, pages) !== 0;
    this.#munmap(address, to - start);
    return hasFailed ? undefined : { start, pages };
  }

  #missingIn({ start, pages }: PageMap, { from, to }: Span): Span[] {
    const pageBytes = this.#pageBytes;
    const end = Math.ceil((to - start) / pageBytes);
    const missing: Span[] = [];
    for (let page = Math.floor((from - start) / pageBytes); page < end; page++) {
      const first = page;
      while (page < end && (pages[page]! & RESIDENT) === 0) page++;
      if (page > first)
        missing.push({ from: start + first * pageBytes, to: start + page * pageBytes });
    }
    return missing;
  }
}
