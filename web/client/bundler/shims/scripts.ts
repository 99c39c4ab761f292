// The scripts that were bundled with the job, for `Worker`, `importScripts` and `import()`. No
// other code can be run.
import { base } from './files.ts';
import { blobs, fetchedScripts } from './object-urls.ts';
import { noSuchScript } from './worker-scope.ts';

export type Scope = Record<PropertyKey, unknown>;

/**
 * A script as a function of its global scope (script-modules.ts). A classic script returns its
 * top-level declarations, and a module a promise of its exports.
 */
type Run = (scope: Scope) => object | undefined;

interface Script {
  readonly run: Run;
  readonly isModule: boolean;
}

/** By file name, or by text for one in a Blob. */
const scripts = new Map<string, Script>();

export const registerScript = (name: string, run: Run, isModule = false): void =>
  void scripts.set(name, { run, isModule });

/** Kept because a Blob cannot be read synchronously. */
const texts = new WeakMap<Blob, string>();

function textOf(part: unknown): string | undefined {
  if (part instanceof Blob) return texts.get(part);
  return typeof part === 'string' ? part : new TextDecoder().decode(part as BufferSource);
}

globalThis.Blob = new Proxy(Blob, {
  construct(target, args: [parts?: unknown], newTarget) {
    const blob = Reflect.construct(target, args, newTarget) as Blob;
    const parts = Array.isArray(args[0]) ? args[0] : [];
    if (blob.type.includes('javascript') || parts.every((part) => typeof part === 'string'))
      texts.set(blob, parts.map(textOf).join(''));
    return blob;
  },
});

/** A Blob of this form lets a page start a Worker from another origin. */
const forwarder = /^\s*(?:importScripts\(|import)\s*(["'`])([^"'`]+)\1\s*\)?[\s;]*$/;

export function scriptAt(address: unknown): Script {
  const url = new URL(String(address), base);
  const blob = blobs.get(url.href);
  const name = (blob === undefined ? url.pathname.split('/').at(-1) : texts.get(blob)) ?? '';
  const [, , target] = forwarder.exec(name) ?? [];
  if (target !== undefined) return scriptAt(target);
  const script = scripts.get(fetchedScripts.get(name) ?? name);
  if (script !== undefined) return script;
  throw noSuchScript(blob === undefined ? address : 'a script that is built at run time');
}

/** `importScripts`, and the function that replaces `import()`. */
export function loadersFor(scope: Scope) {
  const modules = new Map<Script, unknown>();
  return {
    importScripts(...addresses: unknown[]): void {
      for (const { run, isModule } of addresses.map(scriptAt)) {
        if (isModule) throw new TypeError('importScripts() cannot load a module.');
        Object.assign(scope, run(scope));
      }
    },
    async lull$load(address: unknown): Promise<unknown> {
      const script = scriptAt(address);
      if (!modules.has(script)) modules.set(script, script.run(scope));
      return modules.get(script);
    },
  };
}

Object.assign(globalThis, loadersFor(globalThis));
