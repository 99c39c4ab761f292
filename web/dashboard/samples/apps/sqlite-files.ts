/// <reference types="node" />
// SQLite for the sandbox, from its official package.
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { libraryMark } from './app-sample.ts';

const wasmPath = () =>
  createRequire(import.meta.url).resolve('@sqlite.org/sqlite-wasm/sqlite3.wasm');

export const sqliteWasm = (): Promise<Uint8Array> => readFile(wasmPath());

/**
 * The package's script, unchanged, wrapped in a function that injects its WebAssembly module and
 * its clock.
 */
export const sqliteLibrary = async (): Promise<string> => `${libraryMark}
function loadSqlite(wasm, now) {
const fetch = async () => ({ arrayBuffer: async () => wasm });
const WebAssembly = Object.create(globalThis.WebAssembly, { instantiateStreaming: {} });
const Date = class extends globalThis.Date { static now = now; };
globalThis.sqlite3ApiConfig = { warn() {} };
${await readFile(wasmPath().replace(/wasm$/, 'js'), 'utf8')}
return globalThis.sqlite3InitModule();
}
`;
