const MIB = 1024 ** 2;

/** The figures of a disk that is short of space. */
export interface ShortSpace {
  readonly freeBytes: number;
  /** What `minimalDataDirGB` asks of this disk. */
  readonly minimalFreeBytes: number;
}

/** Names the limit that a short disk has reached, in words to follow "the disk". */
export function shortageText({ freeBytes, minimalFreeBytes }: ShortSpace): string {
  if (freeBytes <= 0) return 'is full';
  const free = `has ${Math.floor(freeBytes / MIB)} MiB free`;
  if (freeBytes >= minimalFreeBytes) return `${free}, too little to flush and compact`;
  return `${free}, less than minimalDataDirGB (${Math.ceil(minimalFreeBytes / MIB)} MiB)`;
}
