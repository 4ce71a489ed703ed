// The library declares only its index, which compiles WebAssembly. The console's policy forbids that.
declare module 'hyparquet-compressors/src/*' {
  export * from 'hyparquet-compressors';
}
