// The globals that a job's code finds in the sandbox.

/**
 * ECMAScript's own names, and others that reach nothing outside. Everything else is removed,
 * including what browsers add in future.
 */
export const allowedGlobals: ReadonlySet<PropertyKey> = new Set(
  (
    'Object Function Array Number parseFloat parseInt Infinity NaN undefined Boolean String Symbol Date Promise RegExp Error ' +
    'AggregateError EvalError RangeError ReferenceError SyntaxError TypeError URIError SuppressedError DisposableStack AsyncDisposableStack ' +
    'globalThis JSON Math Intl Temporal ArrayBuffer SharedArrayBuffer Atomics DataView Uint8Array Int8Array Uint16Array Int16Array Uint32Array ' +
    'Int32Array Float16Array Float32Array Float64Array Uint8ClampedArray BigUint64Array BigInt64Array BigInt Map Set WeakMap WeakSet WeakRef ' +
    'FinalizationRegistry Proxy Reflect Iterator decodeURI decodeURIComponent encodeURI encodeURIComponent escape unescape eval isFinite isNaN ' +
    'WebAssembly TextEncoder TextDecoder structuredClone atob btoa queueMicrotask setTimeout clearTimeout setInterval clearInterval ' +
    'AbortController AbortSignal Event EventTarget DOMException URL URLSearchParams ImageData performance console self crypto'
  ).split(' '),
);

/** With the classes that the sandbox replaces by its own. */
export const donorGlobals: ReadonlySet<PropertyKey> = new Set([...allowedGlobals, 'Blob', 'File']);

export const existsOnDonors = (name: string): boolean => donorGlobals.has(name);

export const generatedCodeRefusal =
  'Jobs cannot generate code, as eval and new Function do. Use a build or an option for a strict ' +
  'Content Security Policy, or generate the code beforehand and import it.';
