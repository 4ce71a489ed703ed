/** Typed views of one buffer, created on first use. */
export class BufferViews {
  readonly buffer: ArrayBufferLike;
  readonly byteLength: number;
  #i8: Int8Array | undefined = undefined;
  #u8: Uint8Array | undefined = undefined;
  #i16: Int16Array | undefined = undefined;
  #u16: Uint16Array | undefined = undefined;
  #i32: Int32Array | undefined = undefined;
  #u32: Uint32Array | undefined = undefined;
  #f32: Float32Array | undefined = undefined;
  #f64: Float64Array | undefined = undefined;
  #i64: BigInt64Array | undefined = undefined;

  constructor(buffer: ArrayBufferLike) {
    this.buffer = buffer;
    this.byteLength = buffer.byteLength;
  }

  get i8(): Int8Array {
    return (this.#i8 ??= new Int8Array(this.buffer));
  }

  get u8(): Uint8Array {
    return (this.#u8 ??= new Uint8Array(this.buffer));
  }

  get i16(): Int16Array {
    return (this.#i16 ??= new Int16Array(this.buffer, 0, this.byteLength >> 1));
  }

  get u16(): Uint16Array {
    return (this.#u16 ??= new Uint16Array(this.buffer, 0, this.byteLength >> 1));
  }

  get i32(): Int32Array {
    return (this.#i32 ??= new Int32Array(this.buffer, 0, this.byteLength >> 2));
  }

  get u32(): Uint32Array {
    return (this.#u32 ??= new Uint32Array(this.buffer, 0, this.byteLength >> 2));
  }

  get f32(): Float32Array {
    return (this.#f32 ??= new Float32Array(this.buffer, 0, this.byteLength >> 2));
  }

  get f64(): Float64Array {
    return (this.#f64 ??= new Float64Array(this.buffer, 0, this.byteLength >> 3));
  }

  get i64(): BigInt64Array {
    return (this.#i64 ??= new BigInt64Array(this.buffer, 0, this.byteLength >> 3));
  }
}
