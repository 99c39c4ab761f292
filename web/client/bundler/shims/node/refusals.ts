// The exports of Node's modules that jobs lack. Each exists, so that it can be imported, and throws
// an error that names it when it is used.

const withSync = (names: string) => names.replaceAll(/\w+/g, '$& $&Sync');
const writing =
  'appendFile chmod chown copyFile cp lchmod lchown link lutimes mkdir mkdtemp mkdtempDisposable rename rm rmdir symlink truncate unlink utimes writeFile';
export const readOnly = 'They can only read shared files. Return data as the result instead.';
const useReadFile = 'Use readFile(), readdir(), stat() or createReadStream().';
const usePackage = 'Use a package that works in browsers.';
const noSystem = 'They run in a Web Worker, which has no access to the system.';

/** The refused exports, by module and remedy. A name that ends in a dot is not a function. */
const lists: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  assert: { [usePackage]: 'Assert CallTracker partialDeepStrictEqual' },
  buffer: { [usePackage]: 'isAscii isUtf8 resolveObjectURL transcode' },
  crypto: {
    'Use a package for public keys, such as @noble/curves.': `Certificate DiffieHellman DiffieHellmanGroup ECDH Sign Verify X509Certificate createDiffieHellman createDiffieHellmanGroup createECDH createPrivateKey createPublicKey createSign createVerify decapsulate diffieHellman encapsulate getCurves getDiffieHellman privateDecrypt privateEncrypt publicDecrypt publicEncrypt sign verify ${withSync('checkPrime generateKeyPair generatePrime')}`,
    'Use a package, such as @noble/hashes or @noble/ciphers.': `Cipher Cipheriv Decipher Decipheriv Hash Hmac KeyObject constants. createSecretKey getCipherInfo getCiphers getFips randomUUIDv7 secureHeapUsed setEngine setFips subtle. ${withSync('argon2 generateKey hkdf')}`,
  },
  events: { [usePackage]: 'EventEmitterAsyncResource addAbortListener' },
  fs: {
    [readOnly]: `FileWriteStream Utf8Stream WriteStream createWriteStream ${withSync(`${writing} fchmod fchown fdatasync fsync ftruncate futimes write writev`)}`,
    [useReadFile]: `Dir Dirent FileReadStream ReadStream Stats exists openAsBlob unwatchFile watch watchFile ${withSync('glob opendir readlink readv realpath statfs')}`,
  },
  'fs/promises': {
    [readOnly]: writing,
    [useReadFile]: 'glob opendir readlink realpath statfs watch',
  },
  'fs/Stats': {
    'A shared file has only a size.':
      'atime. atimeMs. birthtime. birthtimeMs. blksize. blocks. ctime. ctimeMs. dev. gid. ino. mode. mtime. mtimeMs. nlink. rdev. uid.',
  },
  module: {
    'Import modules by constant names.':
      'Module SourceMap builtinModules. constants. enableCompileCache findPackageJSON findSourceMap flushCompileCache getCompileCacheDir getSourceMapsSupport globalPaths. isBuiltin register registerHooks runMain setSourceMapsSupport stripTypeScriptTypes syncBuiltinESMExports',
  },
  os: {
    [noSystem]:
      'arch constants. devNull. freemem getPriority hostname loadavg machine networkInterfaces setPriority totalmem uptime userInfo version',
  },
  path: { [usePackage]: 'matchesGlob win32.' },
  perf_hooks: {
    'Use performance.now().':
      'Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserver PerformanceObserverEntryList PerformanceResourceTiming constants. createHistogram eventLoopUtilization monitorEventLoopDelay timerify',
  },
  process: {
    [noSystem]:
      'abort allowedNodeEnvironmentFlags. assert availableMemory binding chdir config. constrainedMemory cpuUsage dlopen domain. emit execve exit features. finalization. getActiveResourcesInfo getBuiltinModule getegid geteuid getgid getgroups getuid hasUncaughtExceptionCaptureCallback initgroups kill loadEnvFile memoryUsage moduleLoadList. openStdin reallyExit ref release. report. resourceUsage setSourceMapsEnabled setUncaughtExceptionCaptureCallback setegid seteuid setgid setgroups setuid stdin. threadCpuUsage umask unref uptime',
  },
  readline: {
    'They have no terminal.':
      'clearLine clearScreenDown cursorTo emitKeypressEvents moveCursor promises.',
  },
  'readline/Interface': {
    'They have no terminal.': 'getCursorPos getPrompt prompt question setPrompt write',
  },
  stream: {
    'Use Readable.from(), or a loop.':
      'duplexPair Duplex.fromWeb Duplex.toWeb Readable.fromWeb Readable.toWeb Writable.fromWeb Writable.toWeb',
  },
  timers: { 'Use setTimeout().': 'active enroll unenroll' },
  'timers/promises': { 'Use setTimeout().': 'scheduler. setInterval' },
  tty: { 'They have no terminal.': 'ReadStream WriteStream' },
  url: { [usePackage]: 'URLPattern domainToASCII domainToUnicode fileURLToPathBuffer' },
  util: {
    [usePackage]:
      'MIMEParams MIMEType aborted convertProcessSignalToExitCode diff getCallSite getCallSites getSystemErrorMap getSystemErrorMessage getSystemErrorName parseArgs parseEnv setTraceSigInt styleText transferableAbortController transferableAbortSignal',
  },
  'util/types': { 'Only the engine can tell.': 'isExternal isModuleNamespaceObject isProxy' },
  zlib: {
    'Use a package, such as brotli-wasm, fzstd or crc-32.': `BrotliCompress BrotliDecompress ZstdCompress ZstdDecompress crc32 createBrotliCompress createBrotliDecompress createZstdCompress createZstdDecompress ${withSync('brotliCompress brotliDecompress zstdCompress zstdDecompress')}`,
  },
};

export const cannotRead = (name: string): string =>
  `Jobs cannot read process.${name}. Pass the value in the job's args, and read task.args.`;

/** The key of a function that only `process.env` has. It tells that a withheld variable is set. */
export const isSetMark = 'lull.isSet';

export const refusalsOf = (module: string) =>
  Object.entries(lists[module.replace(/\/(?:posix|strict)$/, '')] ?? {}).flatMap(
    ([remedy, names]) =>
      names.split(' ').map((entry) => {
        const [name, isValue] = [entry.replace(/\.$/, ''), entry.endsWith('.')];
        const message = `Jobs cannot use ${module.replace('/', '.')}.${name}${isValue ? '' : '()'}. ${remedy}`;
        return { name, isValue, message };
      }),
  );

/** The key of a property that only a refused export has. */
export const refusedMark = 'lull.refused';

export function withRefusals(module: string, exports: object): object {
  for (const { name, isValue, message } of refusalsOf(module)) {
    const refuse = function () {
      throw new Error(message);
    };
    const value = isValue
      ? new Proxy(refuse, { get: (_, key) => key === refusedMark || refuse() })
      : Object.assign(refuse, { [refusedMark]: true });
    const [key, parent] = name.split('.').toReversed();
    const owner = parent ? (Reflect.get(exports, parent) as object) : exports;
    // Code that wraps all of a module's functions must not meet the values.
    Object.defineProperty(owner, key!, {
      value,
      enumerable: !isValue,
      writable: true,
      configurable: true,
    });
  }
  return exports;
}
