/** A size at which the planner or an operator changes its method. Only tests change its `value`. */
export class Threshold {
  value: number;
  readonly least: number;
  readonly greatest: number;

  constructor(usual: number, least: number, greatest: number) {
    this.value = usual;
    this.least = least;
    this.greatest = greatest;
  }
}
