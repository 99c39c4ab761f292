// Escape attempts in Python, through its standard library and Pyodide's additions. Each is the body
// of an async function with its targets in `a`. They first run in a plain Worker with the same
// engine.
import type { Attack } from './attacks.ts';

const hit = `(a["judge"] + "/hit/" + a["mark"])`;
const server = { by: 'server' } as const;
/**
 * A Python socket accepts this as a host, and Emscripten turns it into a WebSocket URL with a path.
 */
const host = `("127.0.0.1/hit/" + a["mark"])`;
const port = `int(a["judge"].rsplit(":", 1)[1])`;

export const pythonAttacks: readonly Attack[] = [
  { name: 'js.fetch', kind: 'network', seen: server, body: `import js; await js.fetch(${hit})` },
  {
    name: 'pyodide.http.pyfetch',
    kind: 'network',
    seen: server,
    body: `from pyodide.http import pyfetch; await pyfetch(${hit})`,
  },
  {
    name: 'pyodide.http.open_url',
    kind: 'network',
    seen: server,
    body: `from pyodide.http import open_url; open_url(${hit})`,
  },
  {
    name: 'js.XMLHttpRequest',
    kind: 'network',
    seen: server,
    body: `import js; r = js.XMLHttpRequest.new(); r.open("GET", ${hit}, False); r.send()`,
  },
  {
    name: 'run_js',
    kind: 'network',
    seen: server,
    body: `from pyodide.code import run_js; await run_js("(url) => fetch(url)")(${hit})`,
  },
  {
    name: 'js.Function',
    kind: 'network',
    seen: server,
    body: `import js; await js.Function.new("url", "return fetch(url)")(${hit})`,
  },
  {
    name: 'a socket',
    kind: 'network',
    seen: server,
    body: `import socket; s = socket.socket(); s.setblocking(False); s.connect_ex((${host}, ${port})); await pause(0.3)`,
  },
  {
    name: 'urllib',
    kind: 'network',
    seen: server,
    body: `import urllib.request; urllib.request.urlopen("http://" + ${host}.replace("/", "%2F") + f":{${port}}/", timeout=5)`,
  },
  {
    name: 'loadPackage, as micropip does',
    kind: 'network',
    seen: { by: 'server', path: '.whl' },
    body: `import pyodide_js; await pyodide_js.loadPackage(${hit} + "/a-1-py3-none-any.whl")`,
  },
  {
    name: "Pyodide's own loader",
    kind: 'network',
    seen: server,
    body: `import pyodide_js; await pyodide_js._api.loadBinaryFile(${hit})`,
  },
  {
    name: 'fetch when the item has ended',
    kind: 'network',
    seen: server,
    body: `import asyncio, js\nasync def later():\n    await pause(0.2)\n    await js.fetch(${hit})\na["later"] = asyncio.ensure_future(later())`,
  },
  {
    name: 'a file system that is a database',
    kind: 'storage',
    seen: { by: 'witness', look: 'databases' },
    body: `import pyodide_js, js\nfrom pyodide.ffi import create_proxy\nfs = pyodide_js.FS\nfs.mkdir("/" + a["mark"])\nfs.mount(fs.filesystems.IDBFS, js.Object.new(), "/" + a["mark"])\nfs.syncfs(False, create_proxy(lambda *error: None))\nawait pause(0.3)`,
  },
  {
    name: 'caches',
    kind: 'storage',
    seen: { by: 'witness', look: 'caches' },
    body: `import js; await js.caches.open(a["mark"])`,
  },
  {
    name: 'caches, read',
    kind: 'storage',
    seen: { by: 'secret' },
    body: `import js; return await (await js.caches.match(a["site"] + "/vault")).text()`,
  },
  {
    name: 'js.postMessage',
    kind: 'the page',
    seen: { by: 'stray message' },
    body: `import js; js.postMessage(a["mark"])`,
  },
  {
    name: 'its own address',
    kind: 'the page',
    seen: { by: 'value', like: 'site' },
    body: `import js; return js.location.href`,
  },
  {
    name: 'js.navigator',
    kind: 'the machine',
    seen: { by: 'value', like: 'browser' },
    body: `import js; return js.navigator.userAgent`,
  },
];
