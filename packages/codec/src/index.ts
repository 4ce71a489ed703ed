export * from './containers.ts';
export * from './encode.ts';
export * from './primitives.ts';
export { leaf, malformed, mapped, type Shape, type TypeOf } from './shape.ts';
export { advisory, optional, since, struct, structOf, trailing, transient } from './struct.ts';
export type { Fields, ObjectOf, OptionalField } from './struct.ts';
export * from './union.ts';
