/** A rejected message as the texts that are stored, since one row cannot hold it. */
import type { Message } from '../message.ts';

const PART_CHARACTERS = 4096;
/** What a message counts besides its topic and payload. */
const OVERHEAD_BYTES = 100;

/** All that a replay needs. */
export interface KeptMessage {
  readonly message: Message;
  /** As in `Fault`. */
  readonly marks: string;
}

/** What a message takes of its source's room. */
export function sizeOf({ topic, bytes }: Message): number {
  return OVERHEAD_BYTES + Buffer.byteLength(topic) + bytes;
}

/** Encodes a message. */
export function partsOf({ message, marks }: KeptMessage): string[] {
  const { receivedMs, topic, bytes, payload } = message;
  const text = [
    receivedMs,
    bytes,
    marks,
    Buffer.from(topic).toString('base64'),
    payload.toString('base64'),
  ].join();
  const parts: string[] = [];
  for (let at = 0; at < text.length; at += PART_CHARACTERS)
    parts.push(text.slice(at, at + PART_CHARACTERS));
  return parts;
}

/** Decodes the joined parts. Undefined if one is missing. */
export function readParts(text: string): KeptMessage | undefined {
  const [time = '', length, marks = '', topic = '', encoded] = text.split(',');
  if (encoded === undefined || !/^\d{1,15}$/.test(time)) return undefined;
  const payload = Buffer.from(encoded, 'base64');
  if (payload.length !== Number(length)) return undefined;
  const message = {
    id: 0,
    qos: 1,
    topic: Buffer.from(topic, 'base64').toString(),
    payload,
    bytes: payload.length,
    isRetained: false,
    receivedMs: Number(time),
  };
  return { message, marks };
}
