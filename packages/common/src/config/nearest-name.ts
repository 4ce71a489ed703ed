/** Suggestions for mistyped names, by edit distance. */

/**
 * Returns the nearest of `names`, ignoring case, or undefined if none is close enough. The limit is
 * two edits or a third of the length of `wrong`, whichever is more.
 */
export function nearestName<N extends string>(wrong: string, names: readonly N[]): N | undefined {
  const text = wrong.toLowerCase();
  let best: N | undefined;
  let bestDistance = Math.max(2, Math.floor(text.length / 3)) + 1;
  for (const name of names) {
    const distance = editDistance(text, name.toLowerCase());
    if (distance < bestDistance) {
      best = name;
      bestDistance = distance;
    }
  }
  return best;
}

/** Returns the Levenshtein distance, computed one row at a time. */
export function editDistance(a: string, b: string): number {
  let previous = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const current = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = previous[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      current.push(Math.min(replaced, previous[j]! + 1, current[j - 1]! + 1));
    }
    previous = current;
  }
  return previous[b.length]!;
}
