/** Every object of a tree, once each, although a common table expression is in it at each use. */
export function objectsIn(root: object): Set<object> {
  const objects = new Set([root]);
  for (const object of objects)
    for (const value of Object.values(object) as unknown[])
      if (typeof value === 'object' && value !== null) objects.add(value);
  return objects;
}
