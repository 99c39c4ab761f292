// `node:util`: Node's own code for formatting, and the package `util` for the oldest helpers.
import {
  format,
  formatWithOptions,
  inspect,
  stripVTControlCharacters,
} from 'node-inspect-extracted';
import util from 'util/util.js';
import { isDeepStrictEqual } from './comparisons.ts';
import { withRefusals } from './refusals.ts';

type Callable = (...args: unknown[]) => unknown;

const custom = Symbol.for('nodejs.util.promisify.custom');
const promisify = (run: Callable): unknown =>
  (run === setTimeout ? sleep : Reflect.get(Object(run), custom)) ?? util.promisify(run);
const sleep = (ms: number, value: unknown) => new Promise((done) => setTimeout(done, ms, value));

Object.defineProperty(URLSearchParams.prototype, inspect.custom, {
  configurable: true,
  value(this: URLSearchParams) {
    const entries = [...this].map((entry) => entry.map((text) => inspect(text)).join(' => '));
    return `URLSearchParams {${entries.length > 0 ? ` ${entries.join(', ')} ` : ''}}`;
  },
});

/** For `%s`, which calls `toString` unless that is a built-in one. To Node, theirs is not. */
function withOwnText(value: unknown): unknown {
  if (!(value instanceof URL || value instanceof URLSearchParams)) return value;
  const copy = value instanceof URL ? new URL(value) : new URLSearchParams(value);
  return Object.defineProperty(copy, 'toString', { value: () => String(value) });
}

const hasTag = (pattern: RegExp) => (value: unknown) =>
  pattern.test(Object.prototype.toString.call(value).slice(8, -1));

const types = {
  ...util.types,
  isFloat16Array: hasTag(/^Float16Array$/),
  isTypedArray: (value: unknown) => ArrayBuffer.isView(value) && !(value instanceof DataView),
  isAsyncFunction: hasTag(/^Async(?:Generator)?Function$/),
  isGeneratorFunction: hasTag(/^(?:Async)?GeneratorFunction$/),
  isGeneratorObject: hasTag(/^(?:Async)?Generator$/),
  isPromise: (value: unknown) => value instanceof Promise,
  // Jobs cannot make these.
  isKeyObject: () => false,
  isCryptoKey: () => false,
};

export default {
  ...util,
  types: withRefusals('util/types', types),
  format: (...values: unknown[]) => format(...values.map(withOwnText)),
  formatWithOptions: (options: object, ...values: unknown[]) =>
    formatWithOptions(options, ...values.map(withOwnText)),
  inspect,
  stripVTControlCharacters,
  isDeepStrictEqual,
  promisify: Object.assign(promisify, { custom }),
  inherits(Child: Callable, Parent: Callable): void {
    Object.defineProperty(Child, 'super_', { value: Parent, writable: true, configurable: true });
    Object.setPrototypeOf(Child.prototype, Parent.prototype as object);
  },
  isBuffer: (value: unknown) => Buffer.isBuffer(value),
  isPrimitive: (value: unknown) => value !== Object(value),
  debug: util.debuglog,
  toUSVString: (text: unknown) => String(text).replaceAll(/\p{Surrogate}/gu, '\uFFFD'),
  TextEncoder,
  TextDecoder,
};
