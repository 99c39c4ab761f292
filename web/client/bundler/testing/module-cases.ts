// Lists, for each of Node's modules, the exports that a case covers, and the expression that it
// evaluates. `m` is the module, and `x` each of those exports in turn. `t(f)` gives f's value or
// its error's code.

export const prelude = `
  const t = (run) => { const fail = (error) => 'threw ' + (error.code ?? error.name); try { const value = run(); return value?.catch?.(fail) ?? value; } catch (error) { return fail(error); } };
  const throws = (run) => { try { run(); return false; } catch { return true; } };
  const cross = (as, bs, run) => as.flatMap((a) => bs.map((b) => t(() => run(a, b))));
  const call = (run, ...args) => new Promise((done) => run(...args, (error, value) => done(error ? error.code : value)));
  const drain = async (source) => { const all = []; for await (const one of source) all.push(one); return all; };
  const pieces = (bytes, size) => Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
  const through = async (stream, bytes, size) => Buffer.concat(await drain(modules.stream.Readable.from(pieces(bytes, size)).pipe(stream)));
  const viaWeb = (stream, chunks) => t(() => drain(modules['stream/web'].ReadableStream.from(chunks).pipeThrough(stream)));
  let seed = 1;
  const noise = (length) => Buffer.from(Array.from({ length }, () => (seed = (seed * 48271) % 2147483647) >> 7));
  const table = Buffer.from(Array.from({ length: 2500 }, (_, i) => i + ',' + ((i * i * 7919) % 100003) + '\\n').join(''));
  const encodings = [undefined, 'UTF-8', 'utf16le', 'ucs2', 'latin1', 'binary', 'ascii', 'base64', 'base64url', 'hex', 'none'];
  const texts = ['', 'a', 'ä', '\\ufeffa€😀', 'a\\ud800', 'YQ==', 'YW J\\nj-_+/', 'abcde', '1g2f', '00ff7'];
  const binary = ['', 'efbbbf61', 'f09f9880e282ac', 'e28261ff80c0af', '3dd800de3dd8', 'eda080f490'].map((hex) => Buffer.from(hex, 'hex'));
  const paths = ['', '.', '/', '//a', 'a/', '/a/../../b.tar.gz', './.rc', 'a.', '..', 'a\\\\b/c.d/'];
  const ring = () => { const one = { a: 1 }; one.self = one; return one; };
  class Point { x = 1; }
  const values = () => [0, -0, NaN, '0', 1n, null, undefined, [0], [, 0], ['0'], {}, { x: 1 }, new Point(), ring(), { [Symbol.iterator]: 1 },
    new Map([[{ a: 1 }, 2]]), new Map([[{ a: 1 }, 3]]), new Set([1, [2]]), new Set([[2], 1]), new Set(['1', [2]]), new Date(1), new Date(2), /a/, /a/g, Object(1), Object('a'), Object(1n), Object(true), Object(Symbol.iterator),
    new Uint8Array([1]), Buffer.from([1]), new Float64Array([0]), new Uint8Array([1]).buffer, new Uint8Array([2]).buffer, new DataView(new ArrayBuffer(1))];
  const comparable = () => [...values(), new Error('a'), new Error('b'), new TypeError('a'), new Error('a', { cause: 1 }), new URL('http://a/'), new URL('http://b/')];
  const kinds = function () { return [...values(), arguments, new Error(), Promise.resolve(), { then() {}, catch() {} }, async () => {}, function* () {}, async function* () {}, (function* () {})(), (async function* () {})(),
    new WeakMap(), new WeakSet(), new Map().keys(), new Set().keys(), ...[Int8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array, Float32Array, BigInt64Array, BigUint64Array].map((Type) => new Type(1))]; };
`;

type Cases = readonly (readonly [exports: string, expression: string])[];

const same = 'x';
const isFunction = 'typeof x';

// prettier-ignore
export const moduleCases: Readonly<Record<string, Cases>> = {
  assert: [
    ['equal notEqual strictEqual notStrictEqual notDeepEqual deepStrictEqual notDeepStrictEqual', 'cross(values().slice(0, 10), values().slice(0, 10), (a, b) => x(a, b))'],
    ['deepEqual', '{ const differ = new Error(); return cross(comparable(), comparable(), (a, b) => throws(() => x(a, b, differ))); }'],
    ['ok strict fail ifError', "[0, 1, null, undefined].map((value) => t(() => x(value)))"],
    ['match doesNotMatch', "cross(['a', 1], [/a/, /b/], (a, b) => x(a, b))"],
    ['throws doesNotThrow', "cross([() => {}, () => [].a.b], [undefined, TypeError, RangeError, /TypeE/], (a, b) => throws(() => x(a, b)))"],
    ['rejects doesNotReject', "Promise.all(cross([async () => {}, async () => [].a.b], [undefined, TypeError], x))"],
    ['AssertionError', "['name', 'code', 'actual', 'message'].map((key) => new x({ actual: 1, message: 'm' })[key])"],
  ],
  buffer: [
    ['Buffer', "['ascii', 'base64', 'base64url', 'hex', 'latin1', 'ucs2', 'utf8'].map((encoding) => x.from('aäb€c')[encoding + 'Slice'](1, 7))"],
    ['Buffer', 'cross(texts, encodings, (text, encoding) => [x.from(text, encoding), x.byteLength(text, encoding), x.isEncoding(encoding)])'],
    ['Buffer', 'cross([...binary, noise(300)], encodings, (bytes, encoding) => [bytes.toString(encoding), bytes.toString(encoding, 1, 4), bytes.toString(encoding, -1, 999)])'],
    ['Buffer', 'cross(texts, encodings.slice(1, -1), (text, encoding) => { const bytes = x.alloc(6); return [bytes.write(text, 1, encoding), bytes.write(text, 4, 1, encoding), bytes]; })'],
    ['Buffer', "cross(['ab', 'ä', 258, new Uint8Array([1, 2])], [[], [1, 4], ['utf16le'], [1, 'latin1']], (value, rest) => x.alloc(5).fill(value, ...rest.filter((one) => typeof value === 'string' || one >= 0)))"],
    ['Buffer', "cross(['', 'a', 'ab', 'ä', 354, new Uint8Array([98])], [undefined, 1, -2, 99, -Infinity, 'latin1'], (value, at) => ['indexOf', 'lastIndexOf', 'includes'].map((name) => x.from('aabäab')[name](value, at)))"],
    ['Buffer', "cross(Object.keys(x.prototype).filter((name) => /^write(?:Float|Double|U?Int\\d)/.test(name)).toSorted(), [2 ** 24 + 1, -1.5, 0.1, 200, 1e-40, 1e39], (name, value) => { const bytes = x.alloc(9); return throws(() => bytes[name](value, 1)) || [bytes, bytes[name.replace('write', 'read')](1)]; })"],
    ['Buffer', "{ const [a, b] = [x.from('abcdefgh'), new Uint8Array(3)]; return [a.copy(b, 1, 2), b, a.equals(b), x.compare(a, b), x.concat([a, b], 9), x.from(a).swap32(), a.toJSON(), x.isBuffer(a.subarray(1)), a.readBigInt64BE(), a.readIntLE(1, 5), x.copyBytesFrom(new Uint16Array([1, 2]), 1)]; }"],
    ['SlowBuffer', 'x(2).length'],
    ['atob btoa', "['YQ==', '€'].map((text) => throws(() => m[name](text)) || m[name](text))"],
    ['Blob File', "new x(['ä'], x === m.File ? 'name' : {}).text()"],
    ['INSPECT_MAX_BYTES kStringMaxLength', same],
  ],
  crypto: [
    ['createHash getHashes', "cross('md5 ripemd160 sha1 sha224 SHA-256 sha384 sha512 sha3-256 sha3-512'.split(' '), ['ä', new Uint16Array([1])], (hash, data) => [m.getHashes().includes('md5'), m.createHash(hash).update(data).copy().update('ff', 'hex').digest('base64')])"],
    ['createHash', "{ const hash = x('md5'); return [hash.digest(), t(() => hash.digest()), t(() => hash.update('')), t(() => x('md5').update(1))]; }"],
    ['createHmac', "x('sha256', noise(99)).update('ä').digest()"],
    ['hash', "[x('sha1', 'ä'), x('sha1', noise(9), 'buffer')]"],
    ['pbkdf2 pbkdf2Sync', "name.endsWith('Sync') ? x('a', 'b', 2, 70, 'sha1') : call(x, 'a', 'b', 2, 70, 'sha1')"],
    ['scrypt scryptSync', "name.endsWith('Sync') ? x('a', 'b', 9, { N: 4, r: 2 }) : call(x, 'a', 'b', 9, { cost: 4 })"],
    ['createCipheriv', `cross('ecb cbc cfb cfb1 cfb8 ofb ctr gcm'.split(' '), [5, 16, 48], (mode, size) => {
      const args = ['aes-192-' + mode, noise(24), mode === 'ecb' ? null : Buffer.alloc(size === 5 && mode === 'gcm' ? 12 : 16, 255), { authTagLength: 12 }];
      const [cipher, decipher] = [m.createCipheriv(...args), m.createDecipheriv(...args)];
      if (mode === 'gcm') for (const one of [cipher, decipher]) one.setAAD(Buffer.from('a')).setAAD(Buffer.from('b'));
      const sealed = [...pieces(noise(size === 16 ? 32 : 41), size).map((piece) => cipher.update(piece)), cipher.final()];
      if (mode === 'gcm') decipher.setAuthTag(cipher.getAuthTag());
      return [sealed, mode === 'gcm' && cipher.getAuthTag(), pieces(Buffer.concat(sealed), size).map((piece) => decipher.update(piece, undefined, 'base64')).join('') + decipher.final('base64')];
    })`],
    ['createDecipheriv', "[t(() => x('aes128', noise(15), noise(16))), t(() => x('aes128', noise(16), noise(15))), ...['cbc', 'gcm'].map((mode) => { const one = x('aes-128-' + mode, noise(16), noise(16)); one.update(noise(16)); return t(() => one.final()); })]"],
    ['randomBytes', '[x(70_000).length, (await call(x, 3)).length]'],
    ['randomFill randomFillSync', "{ const all = new Float64Array(4); await (name.endsWith('Sync') ? x(all, 1, 2) : call(x, all, 1, 2)); return [...all].map((one) => one === 0); }"],
    ['randomInt', '[[...new Set(Array.from({ length: 200 }, () => x(-1, 2)))].toSorted(), x(1), await call(x, 5, 6), t(() => x(2, 2))]'],
    ['randomUUID', 'x().length'],
    ['getRandomValues webcrypto', '(x.getRandomValues ? x : m).getRandomValues(new Uint8Array(3)).length'],
    ['timingSafeEqual', 'cross(binary, binary, x)'],
  ],
  events: [
    ['EventEmitter errorMonitor init', `{ const [one, seen] = [new m.EventEmitter(), []], note = (...args) => seen.push(args);
      one.once('a', note).prependListener('a', () => note(0)).on(m.errorMonitor, note);
      return [one.listenerCount('a', note), one.emit('a', 1), one.emit('a', 2), one.emit('b'), throws(() => one.emit('error', 3)), seen, one.eventNames().length, one instanceof m]; }`],
    ['captureRejectionSymbol captureRejections', "{ const one = new m({ captureRejections: true }), failed = m.once(one, 'error'); one.on('a', () => Promise.reject(1)).emit('a'); return [String(x), await failed]; }"],
    ['once', `{ const [one, target, stop] = [new m(), new EventTarget(), new AbortController()];
      const all = [x(one, 'a'), t(() => x(one, 'b', stop)), t(() => x(one, 'c')), x(target, 'a').then(([{ type }]) => type)];
      one.emit('a', 1, 2); stop.abort(); one.emit('error', new RangeError()); target.dispatchEvent(new Event('a'));
      return [await Promise.all(all), one.eventNames()]; }`],
    ['on', `{ const one = new m(), [closing, failing] = [x(one, 'a', { close: ['end'] }), x(one, 'a')];
      one.emit('a', 1); one.emit('a', 2, 3); one.emit('end'); one.emit('error', new RangeError());
      return [await drain(closing), await failing.next(), await t(() => drain(failing)), one.eventNames()]; }`],
    ['getEventListeners listenerCount', "{ const found = x(new m().on('a', t), 'a'); return found.length ?? found; }"],
    ['getMaxListeners setMaxListeners', '{ const one = new m(); m.setMaxListeners(3, one); return m.getMaxListeners(one); }'],
    ['defaultMaxListeners usingDomains', same],
  ],
  path: [
    ['normalize isAbsolute dirname basename extname parse toNamespacedPath', 'paths.map((path) => x(path))'],
    ['join', 'cross(paths, paths, x)'],
    ['resolve relative', "cross(paths, paths, (a, b) => x('/r/' + a, name === 'resolve' ? b : '/r/' + b))"],
    ['format', "[x({ name: 'a', ext: 'csv' }), x({ root: '/', base: 'b', ext: '.c' }), x({ dir: 'd', name: 'e' }), t(() => x(1))]"],
    ['posix', 'x === m'],
    ['sep delimiter', same],
  ],
  querystring: [
    ['parse decode', "cross(['a=1&a=2&b&=c', 'a+b=%zz%C3%A4&__proto__=1', 'a:1;b:2'], [[], [';', ':'], [null, null, { maxKeys: 1 }]], (text, rest) => Object.entries(x(text, ...rest)))"],
    ['stringify encode', "x({ a: [1, 2], 'b c': 'ä!', d: null, e: 1n, f: {}, g: [], h: NaN })"],
    ['escape unescape unescapeBuffer', "['a b+ä', '%zz%41%C3'].map((text) => x(text))"],
  ],
  readline: [
    ['createInterface', "Promise.all([1, 2, 99].map((size) => drain(x({ input: modules.stream.Readable.from(pieces(Buffer.from('ä\\r\\n\\nb\\rc\\n€'), size)), crlfDelay: Infinity }))))"],
    ['createInterface', "{ const lines = x({ input: modules.stream.Readable.from(['head\\n1\\n2\\n']) }); for await (const header of lines) break; return drain(lines); }"],
    ['Interface', `{ const [lines, seen] = [new x({ input: modules.stream.Readable.from(['head\\n1\\n', '2\\n', '3\\n']) }), []];
      const note = (line) => seen.push(line) === 2 && lines.off('line', note);
      lines.once('line', () => lines.on('line', note)).on('pause', () => seen.push('pause'));
      await modules.events.once(lines, 'close'); return seen; }`],
    ['createInterface', "t(() => drain(x({ input: new modules.stream.Readable({ read() { this.destroy(new RangeError()); } }) })))"],
  ],
  stream: [
    ['Readable', 'x.from([1, 2, 3]).map((n) => 2 * n).drop(1).toArray()'],
    ['Writable pipeline finished promises', `{ const seen = [], sink = () => new m.Writable({ write: (chunk, _, done) => done(void seen.push(chunk)) });
      await call(m.pipeline, ['a', new Uint8Array([1])], sink()); await call(m.finished, sink().end('b')); await m.promises.pipeline(['c'], sink()); return seen; }`],
    ['Transform PassThrough Duplex compose', "through(m.compose(new m.PassThrough(), new m.Transform({ transform: (chunk, _, done) => done(null, chunk.toString('hex')) }), m.Duplex.from(async function* (all) { yield* all; })), noise(9), 2)"],
    ['Stream', '[new m.Writable() instanceof x, x === m, typeof new x().read]'],
    ['isDestroyed isDisturbed isErrored isReadable isWritable destroy', "{ const one = new m.PassThrough().on('error', () => {}), before = name !== 'destroy' && x(one); m.destroy(one, new Error()); return [before, name !== 'destroy' && x(one)]; }"],
    ['addAbortSignal', 't(() => drain(x(AbortSignal.abort(), new m.PassThrough())))'],
    ['getDefaultHighWaterMark setDefaultHighWaterMark', '{ m.setDefaultHighWaterMark(true, 16); return m.getDefaultHighWaterMark(true); }'],
  ],
  'stream/promises': [['pipeline finished', "t(() => name === 'finished' ? x(new modules.stream.PassThrough().destroy()) : x([1, 2], drain))"]],
  'stream/web': [
    ['ReadableStream WritableStream TransformStream', "{ const seen = []; await m.ReadableStream.from([1, 2]).pipeThrough(new m.TransformStream()).pipeTo(new m.WritableStream({ write: (one) => void seen.push(one) })); return seen; }"],
    ['ReadableStreamDefaultReader ReadableStreamBYOBReader ReadableByteStreamController ReadableStreamBYOBRequest', "{ let seen; const source = new m.ReadableStream({ type: 'bytes', pull(one) { seen = [one, one.byobRequest]; one.enqueue(new Uint8Array([1])); } }), reader = new m[name.includes('Default') ? name : 'ReadableStreamBYOBReader'](source); return [await reader.read(new Uint8Array(2)), [reader, ...seen].map((one) => one instanceof x)]; }"],
    ['ReadableStreamDefaultController WritableStreamDefaultController TransformStreamDefaultController', "{ let seen; new m[name.replace(/Default.*/, '')]({ start: (one) => void (seen = one) }); return seen instanceof x; }"],
    ['WritableStreamDefaultWriter', 'new x(new m.WritableStream()).desiredSize'],
    ['ByteLengthQueuingStrategy CountQueuingStrategy', 'new x({ highWaterMark: 1 }).size(noise(3))'],
    ['TextEncoderStream', "Buffer.concat(await viaWeb(new x(), ['a\\ud83d', '\\ude00', '\\ud83d']))"],
    ['TextDecoderStream', 'viaWeb(new x(), pieces(binary[2], 1))'],
    ['CompressionStream', "Promise.all(['gzip', 'deflate', 'deflate-raw'].map(async (format) => Buffer.concat(await viaWeb(new m.DecompressionStream(format), await viaWeb(new x(format), [table]))).equals(table)))"],
    ['DecompressionStream', `Promise.all(cross(['gzip', 'deflate'], [(bytes) => bytes.subarray(0, -1), (bytes) => bytes.fill(57, 17, 18), (bytes) => bytes.fill(9, bytes.length - 1)], async (format, damage) =>
      Array.isArray(await viaWeb(new x(format), [damage(modules.zlib[format + 'Sync']('dose=1000, or more', { level: 0 }))]))))`],
  ],
  string_decoder: [
    ['StringDecoder', 'cross([...binary, noise(99)], encodings, (bytes, encoding) => [1, 2, 5].map((size) => { const one = new x(encoding); return pieces(new Uint8Array(bytes), size).map((piece) => one.write(piece)).join("") + one.end() + one.end(binary[1]); }))'],
    ['StringDecoder', "{ const one = Object.create(x.prototype); x.call(one, 'utf8'); return pieces(binary[2], 1).map((piece) => one.write(piece)); }"],
  ],
  timers: [
    ['setTimeout setImmediate setInterval clearTimeout clearImmediate clearInterval', "new Promise((done) => { const [set, clear] = ['set', 'clear'].map((verb) => m[name.replace(/^[a-z]+/, verb)]); clear(set(() => done('not cleared'))); const timer = set((...args) => done((clear(timer), args.at(-1))), 0, 'value'); })"],
    ['promises', "x.setTimeout(0, 'value')"],
  ],
  'timers/promises': [['setTimeout setImmediate', "{ const args = name === 'setTimeout' ? [0, 'value'] : ['value']; return [await x(...args), await t(() => x(...args, { signal: AbortSignal.abort() }))]; }"]],
  url: [
    ['parse format resolve resolveObject Url', "cross(['http://u:p@Host.ä:80/a b/../c?d[e]=1&f=2&f=3#g', '//a/b', 'mailto:a@b', '../x?'], [true, false], (text, query) => [JSON.stringify(m.parse(text, query)), m.parse(text) instanceof m.Url, m.format(m.parse(text, query)), m.resolve('http://a/b/c', text), m.resolveObject('/b/c', text).href])"],
    ['format', "[x(new URL('http://u:p@a/b?c#d'), { auth: false, fragment: false }), x({ host: 'a', query: { b: [1, 2] } })]"],
    ['URL URLSearchParams', "String(new x('http://a/?b c'))"],
    ['pathToFileURL fileURLToPath', "['/a b/%?#ä~', '/a/../b/'].map((path) => [m.pathToFileURL(path).href, m.fileURLToPath(m.pathToFileURL(path)), t(() => m.fileURLToPath('http://a/')), m.fileURLToPath('file:///a%20b')])"],
    ['urlToHttpOptions', "Object.entries(x(new URL('http://u:p@a:81/b?c'))).toSorted()"],
  ],
  util: [
    ['format', "cross(['%s', '%d', '%i,%f', '%j', '%o', '%O', '%c%%'], [3.7, '0x1f', 1n, -0, null, { a: [1] }], (text, value) => x(text, value, 0.25))"],
    ['format', "[new URLSearchParams('a=1&b=2'), new URLSearchParams()].map((value) => x('%s %O', value, value)).concat(x('%s', new URL('https://a.example/b')))"],
    ['formatWithOptions', "x({ depth: 0 }, '%O', { a: {} })"],
    ['inspect', "[...values().slice(0, -3).toSpliced(14, 1), noise(60), Array(101).fill(1), { a: { b: { c: { d: 1 } } } }, { [x.custom]: () => 'custom' }, Point].map((value) => x(value))"],
    ['isDeepStrictEqual', 'cross(comparable(), comparable(), (a, b) => x(a, b))'],
    ['promisify', "[await x((a, done) => done(null, a))(1), await t(() => x((done) => done(new RangeError()))()), await x(setTimeout)(0, 2), x(Object.assign(() => {}, { [x.custom]: t })) === t]"],
    ['callbackify', '[await call(x(async (a) => a), 1), await call(x(() => Promise.reject({ code: 2 })))]'],
    ['inherits', '{ function Old() {} Old.prototype.own = 1; x(Old, Point); return [new Old() instanceof Point, Old.super_ === Point, new Old().own]; }'],
    ['deprecate debug debuglog log', isFunction],
    ['stripVTControlCharacters toUSVString', "x('\\x1b[31ma\\x1b]8;;b\\x07\\ud800😀')"],
    ['TextDecoder TextEncoder', 'x === globalThis[name]'],
    ['types', "x === modules['util/types']"],
    ['isArray isBoolean isBuffer isDate isError isFunction isNull isNullOrUndefined isNumber isObject isPrimitive isRegExp isString isSymbol isUndefined', 'kinds().map((value) => x(value))'],
  ],
  'util/types': [[
    `isAnyArrayBuffer isArgumentsObject isArrayBuffer isArrayBufferView isAsyncFunction isBigInt64Array isBigIntObject isBigUint64Array isBooleanObject isBoxedPrimitive isCryptoKey isDataView isDate isFloat16Array isFloat32Array isFloat64Array isGeneratorFunction isGeneratorObject isInt16Array isInt32Array isInt8Array isKeyObject isMap isMapIterator isNativeError isNumberObject isPromise isRegExp isSet isSetIterator isSharedArrayBuffer isStringObject isSymbolObject isTypedArray isUint16Array isUint32Array isUint8Array isUint8ClampedArray isWeakMap isWeakSet`,
    'kinds().map((value) => x(value))',
  ]],
  zlib: [
    ...[['Gzip', 'Gunzip'], ['Deflate', 'Inflate'], ['DeflateRaw', 'InflateRaw'], ['Gzip', 'Unzip']].map((pair) => {
      const [packs, unpacks] = pair.map((name) => name[0]!.toLowerCase() + name.slice(1));
      return [
        `${packs} ${packs}Sync ${unpacks} ${unpacks}Sync ${pair.map((name) => `${name} create${name}`).join(' ')}`,
        `name !== '${unpacks}' || { packed: [m.${packs}Sync(table), await call(m.${packs}, 'ä', { level: 0 }), await through(m.create${pair[0]}(), table, 9_000)].map((bytes) => m.${unpacks}Sync(bytes).length),
          streamed: (await through(new m.${pair[1]}(), m.${packs}Sync(table), 999)).equals(table), cut: await call(x, m.${packs}Sync(table).subarray(0, -9)), limited: t(() => m.${unpacks}Sync(m.${packs}Sync(table), { maxOutputLength: 9 })) }`,
      ] as const;
    }),
    ['gunzipSync unzipSync', "{ const one = m.gzipSync(table); return [[one, one, one], [one, Buffer.alloc(9)], [one, one.subarray(0, 20)], [one.subarray(0, -8), Buffer.alloc(8)], [table]].map((parts) => t(() => x(Buffer.concat(parts)).length)); }"],
    ['createGunzip', "{ const one = m.gzipSync(table); return Promise.all([one.length, one.length + 1, 777].map(async (size) => (await through(x(), Buffer.concat([one, one, one]), size)).length)); }"],
    ['inflateSync', "{ const dictionary = Buffer.from('abc'), packed = m.deflateSync('abcabc', { dictionary }); return [x(packed, { dictionary }), t(() => x(packed)), x(packed.subarray(0, -4), { dictionary, finishFlush: m.constants.Z_SYNC_FLUSH }), t(() => m.deflateSync('', { level: 10 }))]; }"],
    ['createDeflate', "{ const one = x(); one.reset(); one.write('abc'); await new Promise((done) => one.flush(done)); return [one.read(), one.bytesWritten]; }"],
    ['constants codes', "Object.entries(x).filter(([key]) => /^Z_|^-?\\d/.test(key) && key !== 'Z_TREES').toSorted()"],
  ],
};

/**
 * Exports that describe the sandbox rather than the submitter's machine, or that polyfills.test.ts
 * tries on files.
 */
export const sandboxExports: Readonly<Record<string, string>> = {
  buffer: 'constants kMaxLength',
  fs: 'F_OK R_OK W_OK X_OK access accessSync close closeSync constants createReadStream existsSync fstat fstatSync lstat lstatSync open openSync promises read readFile readFileSync readSync readdir readdirSync stat statSync',
  'fs/promises': 'access constants lstat open readFile readdir stat',
  module: 'createRequire',
  os: 'EOL availableParallelism cpus endianness homedir platform release tmpdir type',
  perf_hooks: 'performance',
  process:
    'arch argv argv0 cwd debugPort emitWarning env execArgv execPath exitCode hrtime mainModule nextTick pid platform ppid sourceMapsEnabled stderr stdout title version versions',
  tty: 'isatty',
};
