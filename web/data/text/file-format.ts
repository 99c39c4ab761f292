// Recognises common binary files by their first bytes, so that a message can say what a file is.

/** Each is matched against the bytes as Latin-1. None fits the first line of a real table. */
const formats: readonly (readonly [signature: string, name: string])[] = [
  ['\xFF\xD8\xFF', 'a JPEG image'],
  ['\x89PNG', 'a PNG image'],
  ['GIF87a', 'a GIF image'],
  ['GIF89a', 'a GIF image'],
  ['II*\0', 'a TIFF image'],
  ['MM\0*', 'a TIFF image'],
  ['%PDF-', 'a PDF document'],
  ['PK\x03\x04', 'a ZIP archive or an Office document'],
  ['\x1F\x8B', 'a gzip archive'],
  ['BZh91AY', 'a bzip2 archive'],
  ['\xFD7zXZ', 'an xz archive'],
  ['\x28\xB5\x2F\xFD', 'a Zstandard archive'],
  ['7z\xBC\xAF', 'a 7-Zip archive'],
  ['PAR1\x15', 'a Parquet file'],
  ['ARROW1\0', 'an Arrow file'],
  ['\x89HDF', 'an HDF5 file'],
  ['\x93NUMPY', 'a NumPy array'],
  ['MATLAB 5.0 MAT', 'a MATLAB data file'],
  ['$FL2', 'an SPSS data file'],
  ['<stata_dta>', 'a Stata data file'],
  ['SQLite format 3\0', 'an SQLite database'],
  ['\0asm', 'a WebAssembly module'],
  ['\x7FELF', 'a Linux program'],
];

/** Returns the name with its article, or undefined if the format is unknown. */
export function binaryFormatOf(bytes: Uint8Array): string | undefined {
  const head = String.fromCodePoint(...bytes.subarray(0, 16));
  if (/^RIFF.{4}WEBP/s.test(head)) return 'a WebP image';
  return formats.find(([signature]) => head.startsWith(signature))?.[1];
}
