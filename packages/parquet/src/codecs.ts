import type { CompressionCodec, Compressors } from 'hyparquet';

/** Loads the decompressor of a codec, unless hyparquet has it. */
export async function loadCodec(codec: CompressionCodec): Promise<Compressors> {
  switch (codec) {
    case 'UNCOMPRESSED':
    case 'SNAPPY':
      return {};
    case 'GZIP': {
      const { gunzip } = await import('hyparquet-compressors/src/gzip.js');
      return { GZIP: (input, size) => gunzip(input, new Uint8Array(size)) };
    }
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
