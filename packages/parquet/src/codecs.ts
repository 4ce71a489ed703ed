import type { CompressionCodec, Compressors } from 'hyparquet';

const TRAILER_BYTES = 8;

/** Loads the decompressor of a codec, unless hyparquet has it. */
export async function loadCodec(codec: CompressionCodec): Promise<Compressors> {
  switch (codec) {
    case 'UNCOMPRESSED':
    case 'SNAPPY':
      return {};
    case 'GZIP':
      return loadGzip();
    case 'BROTLI': {
      const { decompressBrotli } = await import('hyparquet-compressors/src/brotli.js');
      return { BROTLI: decompressBrotli };
    }
    case 'LZ4':
    case 'LZ4_RAW': {
      const { decompressLz4, decompressLz4Raw } = await import('hyparquet-compressors/src/lz4.js');
      return { LZ4: decompressLz4, LZ4_RAW: decompressLz4Raw };
    }
    case 'ZSTD':
      return loadZstd();
    case 'LZO':
      throw new Error('its compression, LZO, is not supported');
  }
}

/** Loads a CRC-32 whose results are signed. Browsers have no zlib. */
export async function loadCrc32(): Promise<(bytes: Uint8Array) => number> {
  return (await import('crc-32')).default.buf;
}

/** The library ignores gzip's trailer, which has the CRC-32 and the length of the last member. */
async function loadGzip(): Promise<Compressors> {
  const { gunzip } = await import('hyparquet-compressors/src/gzip.js');
  const crc32 = await loadCrc32();
  return {
    GZIP(input, size) {
      const output = gunzip(input, new Uint8Array(size));
      const trailer = new DataView(input.buffer, input.byteOffset + input.length - TRAILER_BYTES);
      const lastMember = output.subarray(size - trailer.getUint32(4, true));
      if (crc32(lastMember) !== trailer.getInt32(0, true))
        throw new Error('a page has a wrong gzip checksum');
      return output;
    },
  };
}

async function loadZstd(): Promise<Compressors> {
  const { Decompress } = await import('fzstd');
  return {
    ZSTD(input, size) {
      const output = new Uint8Array(size);
      let length = 0;
      const stream = new Decompress((block) => {
        if (length + block.length > size) throw new Error('a page is longer than its header says');
        output.set(block, length);
        length += block.length;
      });
      stream.push(input, true);
      return output.subarray(0, length);
    },
  };
}
