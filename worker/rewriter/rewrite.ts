// Runs the rewriter with Binaryen's JavaScript build. Use a dedicated Worker, because Binaryen may
// be unusable after an error.
import binaryen from 'binaryen';
import { rewriteWith, type BinaryenPasses } from './pipeline.ts';

const { Features } = binaryen;
/** A subset: with some features Binaryen emits code that browsers do not support yet. */
const features =
  Features.Atomics |
  Features.MutableGlobals |
  Features.SignExt |
  Features.NontrappingFPToInt |
  Features.BulkMemory |
  Features.BulkMemoryOpt |
  Features.SIMD128 |
  Features.Multivalue |
  Features.ReferenceTypes |
  Features.CallIndirectOverlong |
  Features.ExtendedConst;

const inJavaScript: BinaryenPasses = {
  asyncify: (program) => passed(program, features, (module) => module.runPasses(['asyncify'])),
  optimize: (program) =>
    passed(program, features | Features.TailCall, (module) => module.optimize()),
};

export const rewrite = (
  program: Uint8Array,
  onProgress?: (share: number) => void,
): Uint8Array<ArrayBuffer> => rewriteWith(inJavaScript, program, onProgress);

function passed(
  bytes: Uint8Array,
  enabledFeatures: number,
  passes: (module: binaryen.Module) => void,
): Uint8Array {
  const module = binaryen.readBinary(bytes);
  module.setFeatures(enabledFeatures);
  binaryen.setOptimizeLevel(2);
  binaryen.setShrinkLevel(0);
  binaryen.addPassToSkip('inlining-optimizing');
  passes(module);
  const passed = module.emitBinary();
  module.dispose();
  return passed;
}
