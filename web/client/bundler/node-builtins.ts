// The names of Node's own modules, which a page cannot ask Node for.
const names = new Set(
  `assert async_hooks buffer child_process cluster console constants crypto dgram diagnostics_channel
  dns domain events fs http http2 https inspector module net os path perf_hooks process punycode
  querystring readline repl stream string_decoder sys timers tls trace_events tty url util v8 vm wasi
  worker_threads zlib assert/strict dns/promises fs/promises inspector/promises path/posix path/win32
  readline/promises stream/consumers stream/promises stream/web timers/promises util/types`.split(
    /\s+/,
  ),
);

export const isBuiltin = (specifier: string): boolean =>
  specifier.startsWith('node:') || names.has(specifier);
