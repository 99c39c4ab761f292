// `node:buffer`: the package `buffer`, and the encoding base64url, which it lacks.
import polyfill from 'buffer/index.js';

const { Buffer } = polyfill;
const isUrlSafe = (encoding: unknown) => encoding === 'base64url';

type Method = (this: unknown, ...args: unknown[]) => unknown;
const wrap = (owner: object, name: string, around: (method: Method) => Method) =>
  Reflect.set(owner, name, around(Reflect.get(owner, name) as Method));

// Its base64 decoder accepts both alphabets.
for (const name of ['from', 'byteLength'])
  wrap(Buffer, name, (method) => (value, encoding, ...rest) => {
    return method(value, isUrlSafe(encoding) ? 'base64' : encoding, ...rest);
  });
wrap(Buffer, 'isEncoding', (method) => (encoding) => isUrlSafe(encoding) || method(encoding));
wrap(
  Buffer.prototype,
  'toString',
  (method) =>
    function (...args) {
      if (!isUrlSafe(args[0])) return method.apply(this, args);
      const text = method.call(this, 'base64', ...args.slice(1)) as string;
      return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
    },
);

export default {
  ...polyfill,
  constants: { MAX_LENGTH: 2 ** 31 - 1, MAX_STRING_LENGTH: 2 ** 29 - 24 },
  atob,
  btoa,
  Blob,
  File,
};
