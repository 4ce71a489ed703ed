import { BoundedError } from '@tdnode/common';
import { EXCERPT_BYTES, PAYLOAD_BYTES_MAX, type Message } from '../message.ts';

const PUBLISH = 3;
/** What is kept of a packet that is too large: room for any topic, its identifier and an excerpt. */
const HEAD_BYTES = 65_536 + 2 * EXCERPT_BYTES;
const PACKET_BYTES_MAX = PAYLOAD_BYTES_MAX + HEAD_BYTES;

/** Receives the packets, in order. */
export interface PacketSink {
  /** `heldBytes` is the memory that the message keeps alive. */
  message(message: Message, heldBytes: number): void;
  /** Any packet but PUBLISH. */
  control(packet: Buffer): void;
}

/** A packet that spans chunks. Its bytes beyond `kept` are only counted. */
interface PartialPacket {
  readonly kept: Buffer;
  readonly length: number;
  readonly bodyAt: number;
  received: number;
}

/**
 * Splits a broker's bytes into messages and other packets, in bounded memory. A message that is too
 * large is cut instead of refused, since the broker would send it again on every connection.
 */
export class PacketSplitter {
  readonly #hasProperties: boolean;
  readonly #sink: PacketSink;
  /** The start of a packet whose length is not complete yet. */
  #header: Buffer | undefined;
  #partial: PartialPacket | undefined;
  /** The position after the length that was read last. */
  #afterLength = 0;
  #nowMs = 0;

  constructor(version: 4 | 5, sink: PacketSink) {
    this.#hasProperties = version === 5;
    this.#sink = sink;
  }

  /** The memory of the packet that is being received. */
  get heldBytes(): number {
    return this.#partial?.kept.length ?? 0;
  }

  /** Messages refer to `chunk`. Throws BoundedError if the bytes are not MQTT. */
  push(chunk: Buffer, nowMs: number): void {
    const bytes = this.#header === undefined ? chunk : Buffer.concat([this.#header, chunk]);
    this.#header = undefined;
    this.#nowMs = nowMs;
    for (let at = 0; at < bytes.length;)
      at =
        this.#partial === undefined ? this.#begin(bytes, at) : this.#fill(this.#partial, bytes, at);
  }

  #begin(bytes: Buffer, at: number): number {
    const bodyLength = this.#readLength(bytes, at + 1);
    if (bodyLength < 0) {
      this.#header = bytes.subarray(at);
      return bytes.length;
    }
    const bodyAt = this.#afterLength;
    const end = bodyAt + bodyLength;
    const length = end - at;
    if (length > HEAD_BYTES && bytes[at]! >> 4 !== PUBLISH)
      throw malformed(`a control packet of ${length} bytes`);
    if (end <= bytes.length) {
      this.#emit(bytes, at, bodyAt, end);
      return end;
    }
    const kept = Buffer.allocUnsafe(length > PACKET_BYTES_MAX ? HEAD_BYTES : length);
    this.#partial = { kept, length, bodyAt: bodyAt - at, received: 0 };
    return at;
  }

  #fill(partial: PartialPacket, bytes: Buffer, at: number): number {
    const { kept, length, bodyAt, received } = partial;
    const end = Math.min(bytes.length, at + length - received);
    if (received < kept.length) bytes.copy(kept, received, at, end);
    partial.received += end - at;
    if (partial.received === length) {
      this.#partial = undefined;
      this.#emit(kept, 0, bodyAt, length);
    }
    return end;
  }

  /** `end` lies beyond `bytes` if the packet was cut. */
  #emit(bytes: Buffer, start: number, bodyAt: number, end: number): void {
    const flags = bytes[start]!;
    if (flags >> 4 !== PUBLISH) return this.#sink.control(bytes.subarray(start, end));
    const qos = (flags >> 1) & 3;
    // Some brokers keep the publisher's QoS 2, although the subscription has less.
    if (qos > 2) throw malformed(`a message with QoS ${qos}`);
    const topicEnd = bodyAt + 2 + ((bytes[bodyAt]! << 8) | bytes[bodyAt + 1]!);
    let payloadAt = qos === 0 ? topicEnd : topicEnd + 2;
    if (this.#hasProperties) {
      const length = this.#readLength(bytes, payloadAt);
      payloadAt = length < 0 ? Infinity : this.#afterLength + length;
    }
    if (payloadAt > end) throw malformed('a message that ends within its header');
    const message: Message = {
      id: qos === 0 ? 0 : bytes.readUInt16BE(topicEnd),
      qos,
      topic: bytes.toString('utf8', bodyAt + 2, topicEnd),
      payload: bytes.subarray(payloadAt, end),
      bytes: end - payloadAt,
      isRetained: (flags & 1) === 1,
      receivedMs: this.#nowMs,
    };
    this.#sink.message(message, Math.min(end, bytes.length) - start);
  }

  /** Reads a variable byte integer. Returns -1 if it is incomplete. */
  #readLength(bytes: Buffer, start: number): number {
    let length = 0;
    for (let i = 0; i < 4; i++) {
      if (start + i >= bytes.length) return -1;
      const byte = bytes[start + i]!;
      length |= (byte & 127) << (7 * i);
      this.#afterLength = start + i + 1;
      if (byte < 128) return length;
    }
    throw malformed('a length of more than four bytes');
  }
}

function malformed(what: string): BoundedError {
  return new BoundedError(`invalid MQTT: ${what}`);
}
