import type { Message } from '../message.ts';

/** A session's queue counts as delivered after this long without a message. */
const QUIET_MS = 250;
/** If messages keep coming, it does after this many such periods without a retain flag. */
const BUSY_PERIODS = 8;
/** Live messages with the flag must not put the subscription off for ever. */
const PERIODS_MAX = 120;
/** The memory for topics, and that of one besides its characters. */
const TOPICS_BYTES_MAX = 16 * 1024 * 1024;
const TOPIC_BYTES = 64;

/**
 * Tells the old messages that a broker replays to a subscription from new ones on which it has left
 * the retain flag, against MQTT-3.3.1-9. A replay follows SUBSCRIBE, and has one message per topic.
 */
export class RetainedFilter {
  /** The topics that have had their replay; undefined while none is expected. */
  #topics: Set<string> | undefined;
  #topicsBytes = 0;
  #periodsWithoutFlag = 0;
  #timer: NodeJS.Timeout | undefined;

  /** Calls back when the queue of a resumed session is delivered, so that no replay mixes with it. */
  afterQueue(hasBeenQuiet: () => boolean, subscribe: () => void): void {
    let periods = 0;
    this.#timer = setInterval(() => {
      periods++;
      this.#periodsWithoutFlag++;
      if (!hasBeenQuiet() && this.#periodsWithoutFlag < BUSY_PERIODS && periods < PERIODS_MAX)
        return;
      this.close();
      subscribe();
    }, QUIET_MS);
  }

  expectReplay(): void {
    this.#topics = new Set();
  }

  /** Takes a message with the retain flag, and clears that unless it is replayed. */
  classify(message: Message): Message {
    const topics = this.#topics;
    this.#periodsWithoutFlag = 0;
    if (topics === undefined || topics.has(message.topic)) return { ...message, isRetained: false };
    this.#topicsBytes += TOPIC_BYTES + message.topic.length;
    if (this.#topicsBytes <= TOPICS_BYTES_MAX) topics.add(message.topic);
    return message;
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
