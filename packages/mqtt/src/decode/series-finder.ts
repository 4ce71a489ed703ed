import { TAGS_MAX } from '@tdnode/common';
import { sourcePaths, templateParts, type CreateSource, type TopicLevel } from '@tdnode/sql';
import { childTableName, seriesKey, type SeriesKey } from '@tdnode/coordinator';
import { flatName } from './columns.ts';
import { MessageError, type Series } from './row.ts';
import {
  levelsOf,
  lookUp,
  nameFrom,
  required,
  withoutShare,
  type Scope,
  type Template,
} from './scope.ts';

/** Every row of a message may repeat its topic. */
const TOPIC_LENGTH_MAX = 1024;
/** The caches are emptied when they have grown to this size, which is about 25,000 devices. */
const CACHE_BYTES = 32 * 1024 * 1024;
/** The memory of a cached topic or series, besides that for its characters. */
const ENTRY_BYTES = 400;
const CHARACTER_BYTES = 4;

type Tag = SeriesKey['tags'][number];

/** What a topic contributes to its messages. */
export interface Topic {
  readonly levels: Scope['levels'];
  readonly tags: readonly Tag[];
  /** Set after the first row, if the payload has no part in it. */
  series: Series | undefined;
}

/** Finds the supertable, tags and table of each row, as a statement says. Throws MessageError. */
export class SeriesFinder {
  /** An estimate of the caches' memory. */
  heldBytes = 0;
  readonly #filter: readonly TopicLevel[];
  readonly #supertable: Template;
  readonly #table: Template | undefined;
  readonly #tags: readonly { readonly path: string; readonly name: Template }[];
  /** A level that has one of these uses is not a tag by default. */
  readonly #used: ReadonlySet<string>;
  readonly #dependsOnPayload: boolean;
  readonly #topics = new Map<string, Topic>();
  readonly #series = new Map<string, Series>();

  constructor(source: CreateSource) {
    this.#filter = withoutShare(source.topic);
    this.#supertable = templateParts(source.into.name);
    this.#table = source.table === undefined ? undefined : templateParts(source.table);
    this.#tags = source.tags.map(({ path, alias }) => ({
      path,
      name: alias === undefined ? [flatName(path)] : templateParts(alias),
    }));
    this.#used = new Set(sourcePaths({ ...source, table: undefined }));
    this.#dependsOnPayload = sourcePaths({ ...source, columns: [], time: undefined }).some(
      (path) => !this.#filter.some(({ name }) => name === path),
    );
  }

  topic(text: string): Topic {
    const known = this.#topics.get(text);
    if (known !== undefined) return known;
    if (text.length > TOPIC_LENGTH_MAX)
      throw new MessageError(`the topic is longer than ${TOPIC_LENGTH_MAX} characters`);
    const levels = levelsOf(text, this.#filter);
    const tags = [...levels].filter(([name]) => !this.#used.has(name));
    // Otherwise different devices would share a table.
    if (this.#filter.some(({ filter, name }) => name === undefined && /^[+#]$/.test(filter)))
      tags.push(['mqtt_topic', text]);
    return this.#remember(this.#topics, text, { levels, tags, series: undefined });
  }

  /** The series of a JSON object or a bare value. */
  ofFields(topic: Topic, scope: Scope): Series {
    if (topic.series !== undefined) return topic.series;
    const tags = [...topic.tags];
    for (const { path, name } of this.#tags)
      if (lookUp(scope, path) !== null)
        tags.push([nameFrom(name, scope), String(required(scope, path))]);
    const series = this.#find(scope, tags);
    if (!this.#dependsOnPayload) topic.series = series;
    return series;
  }

  /** The series of a line that was sent with this key. */
  ofLine(topic: Topic, { measurement, tags: sent }: SeriesKey): Series {
    const scope = { levels: topic.levels, fields: { measurement } };
    const isNew = ([name, value]: Tag): boolean =>
      !sent.some((tag) => tag[0] === name && tag[1] === value);
    const tags = [...sent, ...topic.tags.filter(isNew)];
    if (!this.#used.has('measurement') && measurement !== nameFrom(this.#supertable, scope))
      tags.push(['measurement', measurement]);
    return this.#find(scope, tags);
  }

  #find(scope: Scope, tags: readonly Tag[]): Series {
    if (tags.length > TAGS_MAX) throw new MessageError(`a series has at most ${TAGS_MAX} tags`);
    const measurement = nameFrom(this.#supertable, scope);
    const table = this.#table && nameFrom(this.#table, scope);
    const id = seriesId(measurement, tags, table);
    const known = this.#series.get(id);
    if (known !== undefined) return known;
    const broken = tags.find(([, value]) => /\p{Cs}/u.test(value));
    if (broken !== undefined) throw new MessageError(`tag "${broken[0]}" is not valid Unicode`);
    const sorted = seriesKey(measurement, tags);
    if (typeof sorted === 'string')
      throw new MessageError(`${sorted}: ${tags.map(([name]) => name).join(', ')}`);
    const key = table === undefined ? sorted : { ...sorted, table };
    return this.#remember(this.#series, id, newSeries(id, key));
  }

  #remember<T>(cache: Map<string, T>, key: string, value: T): T {
    if (this.heldBytes > CACHE_BYTES) {
      this.#topics.clear();
      this.#series.clear();
      this.heldBytes = 0;
    }
    this.heldBytes += ENTRY_BYTES + CHARACTER_BYTES * key.length;
    cache.set(key, value);
    return value;
  }
}

/** The same series in the table that its tags give it. */
export function withoutTableName({ key: { measurement, tags } }: Series): Series {
  return newSeries(seriesId(measurement, tags, undefined), { measurement, tags });
}

/** The prefix keeps these keys apart from those of other protocols. */
function seriesId(measurement: string, tags: readonly Tag[], table: string | undefined): string {
  return `\n$${JSON.stringify([measurement, tags, table])}`;
}

function newSeries(id: string, key: SeriesKey): Series {
  // Not from Buffer's pool, of which each cached key could keep a whole block alive.
  return { key, bytes: new TextEncoder().encode(id), table: childTableName(key) };
}
