import binaryen from 'binaryen';

const { Features } = binaryen;
/** The features of WebAssembly that browsers support. */
const browserFeatures =
  Features.Atomics |
  Features.BulkMemory |
  Features.BulkMemoryOpt |
  Features.CallIndirectOverlong |
  Features.ExceptionHandling |
  Features.ExtendedConst |
  Features.GC |
  Features.Multivalue |
  Features.MutableGlobals |
  Features.NontrappingFPToInt |
  Features.ReferenceTypes |
  Features.SignExt |
  Features.SIMD128 |
  Features.TailCall;

/** Assembles WebAssembly text that may use any feature that browsers support. */
export function assembleAny(text: string): Uint8Array<ArrayBuffer> {
  const module = binaryen.parseText(text);
  module.setFeatures(browserFeatures);
  const bytes = Uint8Array.from(module.emitBinary());
  module.dispose();
  return bytes;
}
