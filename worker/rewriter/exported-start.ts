// Turns a module's start function into an export, so that instantiating it runs none of its code.
import { ifDecodable } from './instruction-reader.ts';
import { section } from './opcodes.ts';
import { readModule } from './read-module.ts';
import { WasmReader, WasmWriter } from './wasm-bytes.ts';

const exportName = 'lull.start';

export function callStart(exports: WebAssembly.Exports): void {
  const start = exports[exportName];
  if (typeof start === 'function') start();
}

/**
 * Exports the start function of a valid `program`. Returns undefined if the rewriter cannot decode
 * it.
 */
export function withExportedStart(
  program: Uint8Array<ArrayBuffer>,
): Uint8Array<ArrayBuffer> | undefined {
  const sections = ifDecodable(() => readModule(program))?.sections;
  if (sections === undefined) return undefined;
  const start = sections.find(({ id }) => id === section.start);
  if (start === undefined) return program;
  const write = new WasmWriter();
  write.copy(program.subarray(0, 8));
  for (const { id, from, to } of sections.filter((one) => one !== start)) {
    write.put(id);
    write.sized(() => {
      const read = new WasmReader(program.subarray(from, to));
      if (id === section.export) {
        write.leb(read.leb() + 1);
        write.put(exportName.length, ...new TextEncoder().encode(exportName), 0);
        write.copy(program.subarray(start.from, start.to));
      }
      write.copy(read.bytes.subarray(read.at));
    });
  }
  return write.finish();
}
