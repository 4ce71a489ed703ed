import type { ByteReader, ByteWriter } from '@tdnode/common';
import { decodeConfig, encodeConfig } from '../core/config-codec.ts';
import type { ConfigAt } from '../core/types.ts';
import type { Envelope } from './envelope.ts';

/**
 * `append`: Raft's AppendEntries, with the entries (prevVersion, lastVersion]. The follower accepts
 * it only if its entry at `prevVersion` has `prevTerm`. If `lastVersion` equals `prevVersion`, it
 * is an empty probe.
 */
export interface Append extends Envelope {
  readonly kind: 'append';
  readonly prevVersion: number;
  readonly prevTerm: number;
  /** Version of the last entry. */
  readonly lastVersion: number;
  /** The leader's commit index, which may exceed `lastVersion`. */
  readonly commit: number;
  /** The leader's final version. */
  readonly final: number;
  /**
   * The entries' terms as ascending runs, starting at prevVersion + 1. Empty if there are no
   * entries.
   */
  readonly terms: readonly TermRun[];
  /** The config entries among the appended entries. */
  readonly configs: readonly ConfigAt[];
}

/** Entries from `version` on, up to the next run, have this term. */
export interface TermRun {
  readonly version: number;
  readonly term: number;
}

/** Writes the fields that follow the envelope. See docs/internals/protocols/sync.md for the layout. */
export function encodeAppend(writer: ByteWriter, message: Append): void {
  writer.f64(message.prevVersion);
  writer.u32(message.prevTerm);
  writer.f64(message.lastVersion);
  writer.f64(message.commit);
  writer.f64(message.final);
  writer.varint(message.terms.length);
  for (const { version, term } of message.terms) {
    writer.f64(version);
    writer.u32(term);
  }
  writer.varint(message.configs.length);
  for (const { version, config } of message.configs) {
    writer.f64(version);
    encodeConfig(writer, config);
  }
}

/** Reads the fields that `encodeAppend` wrote. */
export function decodeAppend(reader: ByteReader, { from, to, term }: Envelope): Append {
  return {
    kind: 'append',
    from,
    to,
    term,
    prevVersion: reader.f64(),
    prevTerm: reader.u32(),
    lastVersion: reader.f64(),
    commit: reader.f64(),
    final: reader.f64(),
    terms: readList(reader, () => ({ version: reader.f64(), term: reader.u32() })),
    configs: readList(reader, () => ({ version: reader.f64(), config: decodeConfig(reader) })),
  };
}

/**
 * Reads a count-prefixed list. It stops at the end of the input, so a corrupt count cannot exhaust
 * memory.
 */
function readList<T>(reader: ByteReader, read: () => T): T[] {
  const list: T[] = [];
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--)
    list.push(read());
  return list;
}
