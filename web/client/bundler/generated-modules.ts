// The source of the modules that stand for a job's scripts and WebAssembly files.
import { host } from './host.ts';
import { shimPrefix } from './polyfills.ts';
import { nameOf, parse } from './syntax.ts';

const quote = (value: unknown) => JSON.stringify(value);

export function classicScriptModule(name: string, text: string): string {
  const declared = parse(text).body.flatMap((node) => {
    if (node.type === 'VariableDeclaration') return node.declarations.map(({ id }) => nameOf(id));
    return node.type === 'FunctionDeclaration' || node.type === 'ClassDeclaration'
      ? [node.id.name]
      : [];
  });
  const ownHandler = declared.includes('onmessage') ? 'lull$watch(() => onmessage);' : '';
  const body = `${text}\n;${ownHandler} return { ${declared.filter(Boolean).join()} };`;
  return scriptModule(name, `function () { ${body} }`, false);
}

/** The entry point from which a module is bundled for `moduleScriptModule`. */
export const moduleScriptEntry = (file: string): string =>
  `import * as all from ${quote(file)}; lull$export(all);`;

export const moduleScriptModule = (name: string, bundle: string): string =>
  scriptModule(
    name,
    `async function () { let lull$exports; const lull$export = (all) => (lull$exports = all); ${bundle}\n;return lull$exports; }`,
    true,
  );

/**
 * Parameters shadow the globals that differ from the job's, and CommonJS's names, which the
 * bundler would resolve. The script stays on its own lines.
 */
const scriptModule = (name: string, run: string, isModule: boolean) =>
  `import { registerScript } from ${quote(`${shimPrefix}scripts.ts`)}; ` +
  `registerScript(${quote(name)}, (lull$scope) => (({ self, globalThis, location, postMessage, addEventListener, removeEventListener, close, importScripts, lull$load }, onmessage, require, module, exports) => { ` +
  `const lull$watch = (get) => lull$scope.lull$onmessage?.push(get); lull$watch(() => onmessage); ` +
  `return (${run}).call(lull$scope); })(lull$scope), ${isModule});`;

/** As Node and bundlers import WebAssembly: its own imports name other modules. */
export async function wasmInstanceModule(file: string, url: string): Promise<string> {
  const module = await WebAssembly.compile(await host.files.read(file));
  const sources = [...new Set(WebAssembly.Module.imports(module).map((one) => one.module))];
  return [
    ...sources.map((source, i) => `import * as import${i} from ${quote(source)};`),
    `const imports = { ${sources.map((source, i) => `${quote(source)}: import${i}`).join()} };`,
    `const { instance } = await WebAssembly.instantiateStreaming(fetch(${quote(url)}), imports);`,
    ...WebAssembly.Module.exports(module).map(
      ({ name }, i) =>
        `const export${i} = instance.exports[${quote(name)}]; export { export${i} as ${quote(name)} };`,
    ),
  ].join('\n');
}

/** Vite's forms of import, by their queries. */
export const viteModules: Readonly<Record<string, (url: string) => string>> = {
  url: (url) => `export default ${quote(url)};`,
  worker: (url) =>
    `export default function (options) { return new Worker(${quote(url)}, options); }`,
  init: (url) =>
    `export default async (imports) => (await WebAssembly.instantiateStreaming(fetch(${quote(url)}), imports)).instance;`,
};
