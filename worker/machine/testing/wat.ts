import binaryen from 'binaryen';

/** Assembles WebAssembly text. */
export function assemble(text: string): Uint8Array<ArrayBuffer> {
  const module = binaryen.parseText(text);
  module.setFeatures(binaryen.Features.Atomics);
  return Uint8Array.from(module.emitBinary());
}
