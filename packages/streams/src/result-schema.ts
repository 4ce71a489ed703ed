/**
 * Matches the results and source tags of a continuous query with the schema of its result table,
 * and lists the `alter table` actions that make them fit. Pure.
 */
import { SqlType, type Column } from '@tdnode/common';
import { growthAction, printName, type ColumnShape } from '@tdnode/sql';

/**
 * The column for each result; undefined if there is none. It is the one with the result's name, or
 * else the one at its position, which the user may have named. A column that has another result's
 * name is never taken.
 *
 * `hasStar`: the results are those of `last(*)` or the like, so they come and go with the columns of the source.
 */
export function matchColumns(
  results: readonly ColumnShape[],
  columns: readonly Column[],
  hasStar: boolean,
): (Column | undefined)[] {
  const names = new Set(results.slice(1).map(({ name }) => name));
  const named = new Map(columns.slice(1).map((column) => [column.name, column]));
  const isByName = hasStar && hasResultNames(results, columns);
  return results.map(({ name }, at) => {
    const own = columns[at];
    if (at === 0) return own;
    return named.get(name) ?? (isByName || names.has(own?.name ?? '') ? undefined : own);
  });
}

/**
 * Whether the columns for a `*` are named after its results, and not by the user. The result for the
 * source's time decides, because it cannot have been added later.
 */
export function hasResultNames(
  results: readonly ColumnShape[],
  columns: readonly Column[],
): boolean {
  const values = results.slice(1);
  const time = values.find(({ type }) => type === SqlType.TIMESTAMP);
  return (time ? [time] : values).some(({ name }) => columns.some((own) => own.name === name));
}

/** Widens the columns that are narrower than their results, and adds those that a `*` has gained. */
export function columnActions(
  results: readonly ColumnShape[],
  columns: readonly Column[],
  hasStar: boolean,
): string[] {
  return matchColumns(results, columns, hasStar).flatMap((column, at) => {
    if (column === undefined && !hasStar) return [];
    return growthAction('column', column, results[at]!) ?? [];
  });
}

/** A tag of the source, and the tag of the result table that holds its values, as both were last seen. */
export interface TagLink {
  readonly source: Column;
  readonly result: Column;
}

/**
 * Links the source's tags to those of the result table, in the source's order. A tag without a
 * counterpart is left out.
 */
export function linkTags(
  sourceTags: readonly Column[],
  resultTags: readonly Column[],
  known: readonly TagLink[] | undefined,
): TagLink[] {
  if (known === undefined && matchByPosition(sourceTags, resultTags))
    return sourceTags.map((source, at) => ({ source, result: resultTags[at]! }));
  const resultIds = new Map(known?.map(({ source, result }) => [source.colId, result.colId]));
  const taken = new Set(resultIds.values());
  return sourceTags.flatMap((source) => {
    const result =
      resultTags.find(({ colId }) => colId === resultIds.get(source.colId)) ??
      resultTags.find(
        ({ name, type, colId }) =>
          name === source.name && type === source.type && !taken.has(colId),
      );
    return result === undefined ? [] : [{ source, result }];
  });
}

/**
 * Whether the tags correspond one to one, although the user may have chosen other names for some. Among tags that share
 * names, one with another name and another ID has been dropped and replaced.
 */
function matchByPosition(sourceTags: readonly Column[], resultTags: readonly Column[]): boolean {
  if (sourceTags.length !== resultTags.length) return false;
  const names = new Set(resultTags.map(({ name }) => name));
  const sharesNames = sourceTags.some(({ name }) => names.has(name));
  return sourceTags.every(({ name, type, colId }, at) => {
    const result = resultTags[at]!;
    if (type !== result.type) return false;
    return name === result.name || !sharesNames || (!names.has(name) && colId === result.colId);
  });
}

/**
 * Returns the actions that repeat the source's tag changes since `known` on the result table.
 * Without `known`, nothing is renamed, and a tag that the source lacks is kept, since the user may
 * have added it.
 */
export function tagActions(
  sourceTags: readonly Column[],
  resultTags: readonly Column[],
  known: readonly TagLink[] | undefined,
): string[] {
  const links = linkTags(sourceTags, resultTags, known);
  const added = sourceTags.filter((tag) => !links.some(({ source }) => source === tag));
  const before = new Map(known?.map((link) => [link.result.colId, link]));
  const dropped = resultTags.filter(
    (tag) =>
      !links.some(({ result }) => result === tag) &&
      (before.has(tag.colId) || added.some(({ name }) => name === tag.name)),
  );
  const renamed = links.filter(({ source, result }) => {
    const old = before.get(result.colId);
    if (old === undefined || old.source.name !== old.result.name) return false;
    return source.name !== old.source.name && source.name !== result.name;
  });
  // A supertable cannot lose its only tag, so that one goes last.
  const last = dropped.length === resultTags.length ? dropped.splice(-1) : [];
  // A name that another tag is about to take is freed first.
  const wanted = new Set(
    [...added, ...renamed.map(({ source }) => source)].map(({ name }) => name),
  );
  const moved = [...last, ...renamed.map(({ result }) => result)].filter(({ name }) =>
    wanted.has(name),
  );
  const nameOf = (tag: Column): string =>
    moved.includes(tag) ? `replaced_tag_${tag.colId}` : printName(tag.name);
  return [
    ...dropped.map((tag) => `drop tag ${nameOf(tag)}`),
    ...links.flatMap(({ source, result }) => growthAction('tag', result, source) ?? []),
    ...moved.map((tag) => `change tag ${printName(tag.name)} ${nameOf(tag)}`),
    ...renamed.map(
      ({ source, result }) => `change tag ${nameOf(result)} ${printName(source.name)}`,
    ),
    ...added.flatMap((tag) => growthAction('tag', undefined, tag) ?? []),
    ...last.map((tag) => `drop tag ${nameOf(tag)}`),
  ];
}
