/** What the run of a pipe, `check pipe` and `repair pipe` tell each other. Pure. */
import { invalidOperation } from '@tdnode/common';
import type { PipeNote, PipeNotes } from '@tdnode/contracts';

/** One is enough for the status, and a check lists all. */
const DIFFERENCES_MAX = 100;

/** Adds a note. `version` is that of the record which will store the result. */
export function withNote(notes: PipeNotes, note: PipeNote, version: number): PipeNotes {
  switch (note.kind) {
    case 'connected':
      return { ...notes, hasIds: note.hasIds };
    case 'difference': {
      const { schema, detail } = note;
      const others = notes.differences.filter((one) => one.schema !== schema);
      const differences = [...others, { schema, detail, version }].slice(-DIFFERENCES_MAX);
      return { ...notes, differences };
    }
    case 'checked':
      return { ...notes, differences: notes.differences.filter((one) => one.version > note.since) };
    case 'repair':
      if (notes.repair === undefined) return { ...notes, repair: { mode: note.mode, version } };
      if (notes.repair.mode === note.mode) return notes;
      throw invalidOperation(
        'pipe is being repaired',
        'another kind of repair has not ended; wait for it, or drop and create the pipe',
      );
    case 'repaired':
      return notes.repair?.version === note.version ? { ...notes, repair: undefined } : notes;
  }
}
