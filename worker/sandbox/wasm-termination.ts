// Makes every way to compile WebAssembly add termination polls, and every way to instantiate it
// supply their imports. Like wasm-memory-limit.ts, it calls only functions that it has captured.
import { unpollablePrefix } from '../../web/protocol/jobs/browser-limits.ts';
import { pollModule, withTerminationPolls } from '../rewriter/termination/add-polls.ts';
import { pollBudget } from '../rewriter/termination/poll-code.ts';
import { replaceConstructor, replaceMember } from './replace-members.ts';

const { apply, construct, get } = Reflect;
const { isView } = ArrayBuffer;
const { parse } = JSON;
const Bytes = Uint8Array;
const NativeProxy = Proxy;
const NativeDataView = DataView;

function viewGettersOf(prototype: object) {
  const getter = (name: string) => Reflect.getOwnPropertyDescriptor(prototype, name)!.get!;
  return { buffer: getter('buffer'), offset: getter('byteOffset'), length: getter('byteLength') };
}
const typedArrayPrototype = Reflect.getPrototypeOf(Uint8Array.prototype)!;
const typedArrayGetters = viewGettersOf(typedArrayPrototype);
const dataViewGetters = viewGettersOf(DataView.prototype);
/** The getter of a typed array's class name. It returns undefined for any other value. */
const typedArrayName = Reflect.getOwnPropertyDescriptor(
  typedArrayPrototype,
  Symbol.toStringTag,
)!.get!;

/**
 * Returns the bytes of a module's source. The memory limit has checked `source`, so this must read
 * exactly its bytes: no array, which that limit passes on for the browser to reject, and nothing
 * that a replaced getter returns.
 */
function bytesOf(source: unknown): Uint8Array {
  const view = isView(source) ? source : new NativeDataView(source as ArrayBuffer);
  const { buffer, offset, length } = apply(typedArrayName, view, [])
    ? typedArrayGetters
    : dataViewGetters;
  return new Bytes(
    apply(buffer, view, []) as ArrayBuffer,
    apply(offset, view, []) as number,
    apply(length, view, []) as number,
  );
}

/** The members of `WebAssembly` that stay. Any other is removed, because it might compile code. */
const knownMembers: ReadonlySet<string> = new Set([
  ...['Module', 'Instance', 'compile', 'instantiate', 'validate'],
  ...['Memory', 'Table', 'Global', 'Tag', 'JSTag', 'Exception', 'Suspending', 'promising'],
  ...['CompileError', 'LinkError', 'RuntimeError', 'SuspendError'],
]);

function refill(): number {
  // Once it is optimised, a function that only returns never looks for a termination.
  parse('[0]');
  return pollBudget;
}

/**
 * Installs the wrappers that add polls. Call it once, before an engine or untrusted code can retain
 * the originals.
 */
export function pollWebAssembly(wasm: typeof WebAssembly): void {
  const { Module, Instance, CompileError, compile, instantiate, validate } = wasm;
  const { imports: importsOf, exports: exportsOf, customSections } = Module;
  // All instances share the counter. Otherwise each further one would bring a budget of its own.
  const added = { r: refill, c: new wasm.Global({ value: 'i32', mutable: true }, 0) };

  const polled = (source: unknown) => {
    // The copy is private, so the bytes that are checked are the bytes that are used.
    const bytes = new Bytes(bytesOf(source));
    // The browser's own error says best why a module is invalid.
    if (!validate(bytes)) construct(Module, [bytes]);
    try {
      return withTerminationPolls(bytes);
    } catch (error) {
      throw new CompileError(`${unpollablePrefix} ${(error as Error).message}.`);
    }
  };
  const isModule = (source: unknown) => {
    try {
      exportsOf(source as WebAssembly.Module);
      return true;
    } catch {
      return false;
    }
  };
  // An object that inherited from `imports` would be passed to their getters.
  const withAdded = (imports: unknown): WebAssembly.Imports => {
    const lookUp = (_: object, name: string) =>
      name === pollModule ? added : (get(imports as object, name) as unknown);
    return new NativeProxy({}, { __proto__: null, get: lookUp } as object);
  };

  for (const name of Object.getOwnPropertyNames(wasm))
    if (!knownMembers.has(name)) Reflect.deleteProperty(wasm, name);
  replaceConstructor(wasm, 'Module', Module, (newTarget, source) =>
    construct(Module, [polled(source)], newTarget),
  );
  replaceConstructor(wasm, 'Instance', Instance, (newTarget, module, imports) =>
    construct(Instance, [module, withAdded(imports)], newTarget),
  );
  replaceMember(wasm.Module, 'exports', exportsOf);
  replaceMember(wasm.Module, 'customSections', customSections);
  replaceMember(wasm.Module, 'imports', (module: WebAssembly.Module) =>
    importsOf(module).filter((one) => one.module !== pollModule),
  );
  replaceMember(wasm, 'compile', async (source: unknown) => compile(polled(source)));
  replaceMember(wasm, 'instantiate', async (source: unknown, imports: unknown) =>
    instantiate(isModule(source) ? (source as object) : polled(source), withAdded(imports)),
  );
}
