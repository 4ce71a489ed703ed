/** Copies an array to the start of a longer one, and returns that. Unlike with `outgrow`, the array stays readable. */
export function grown<A extends { set(from: A): void }>(array: A, longer: A): A {
  longer.set(array);
  return longer;
}
