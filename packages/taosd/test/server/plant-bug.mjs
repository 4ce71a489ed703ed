// Preloaded into a taosd under test (node --import): SQL's `acos` meets a bug.
Math.acos = () => {
  throw new TypeError('planted in acos');
};
