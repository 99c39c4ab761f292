// What packages look at to find out that they run in a Worker. It is the same on every donor.
import { base } from './files.ts';

export const noSuchScript = (address: unknown): TypeError =>
  new TypeError(
    `Jobs cannot run ${String(address).slice(0, 200)}, because it was not bundled with the job. ` +
      "Install its package, or name its file by new URL('./file.js', import.meta.url) in new Worker().",
  );

Object.assign(globalThis, {
  location: base,
  navigator: {
    hardwareConcurrency: 1,
    userAgent: '',
    platform: '',
    get language() {
      return Intl.NumberFormat().resolvedOptions().locale;
    },
    get languages() {
      return [this.language];
    },
  },
  WorkerGlobalScope: Object.defineProperty(function WorkerGlobalScope() {}, Symbol.hasInstance, {
    value: (value: { self?: unknown; Object?: unknown } | null) =>
      value?.self === value && value?.Object === Object,
  }),
  importScripts(address: unknown) {
    throw noSuchScript(address);
  },
});

Object.defineProperty(globalThis, 'constructor', {
  value: function DedicatedWorkerGlobalScope() {},
  configurable: true,
});
