/** Drives the two sides of a journal when each has its own thread. */
import { Journal, type JournalHost, type JournaledFileSystem } from './journal.ts';
import { JournalMemory, type SharedJournal } from './memory.ts';
import { JournalWriter, type WriterHost } from './writer.ts';

/** The writer waits this share of a write's duration for the entries of other threads. */
const GATHER_SHARE = 1 / 10;
const MAX_GATHER_MS = 10;
/** A shorter wait would cost more than it gathers. */
const MIN_GATHER_MS = 0.05;
/** The weight of the last write in the average duration. */
const LAST_WRITE_WEIGHT = 1 / 4;

/** The interval of `JournalWriter.tick`. */
const TICK_MS = 1000;

/** Lets the WALs that this thread opens through `host.fs` use the journals of their data folders. */
export function journaledFileSystem(
  all: readonly SharedJournal[],
  host: Omit<JournalHost, 'onAdded'>,
): JournaledFileSystem {
  const { fs } = host;
  const byDataDir = new Map(all.map((shared) => [shared.dataDir, openJournal(shared, host)]));
  return {
    ...fs,
    journalOf: (folder) => {
      const disk = fs.diskOf?.(folder);
      return disk && byDataDir.get(disk.shared.folder);
    },
  };
}

function openJournal(shared: SharedJournal, host: Omit<JournalHost, 'onAdded'>): Journal {
  const memory = new JournalMemory(shared);
  const ring = memory.rings[host.thread]!;
  let isPublishing = false;

  function publish(): void {
    isPublishing = false;
    journal.publish();
  }

  /** The batches of all vnodes in an engine's iteration go into one block. */
  function onAdded(): void {
    if (!isPublishing) queueMicrotask(publish);
    isPublishing = true;
  }

  async function followSignals(): Promise<never> {
    for (;;) {
      const seen = ring.get('signal');
      journal.onSignal();
      await ring.untilSignal(seen);
    }
  }

  const journal = new Journal(memory, { ...host, onAdded });
  void followSignals();
  return journal;
}

/** Writes a journal until it stops. It blocks the thread for all that time. */
export function runJournalWriter(shared: SharedJournal, host: WriterHost): void {
  const memory = new JournalMemory(shared);
  using writer = new JournalWriter(memory, host);
  let writeMs = 0;
  while (memory.state !== 'stopping') {
    memory.waitForEntries(writer.hasBlocks ? TICK_MS : Infinity);
    if (!memory.hasEntries) {
      writer.tick();
      continue;
    }
    const gatherMs = Math.min(MAX_GATHER_MS, writeMs * GATHER_SHARE);
    if (gatherMs >= MIN_GATHER_MS) memory.pause(gatherMs);
    const began = host.clock.monotonic();
    writer.store(writer.take());
    writeMs += (host.clock.monotonic() - began - writeMs) * LAST_WRITE_WEIGHT;
  }
}
