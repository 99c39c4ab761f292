import type { AppSample } from './app-sample.ts';

const code = `// A call is SQL, or { sql, bind }. All its statements count, or none.
const file = '/shared.db';
const rowsMax = 10_000;
let sqlite, now;

export async function onCall(call, state, task) {
  now = task.now();
  sqlite ??= await loadSqlite(await task.read('sqlite3.wasm'), () => now);
  if (state.saved?.length) sqlite.capi.sqlite3_js_posix_create_file(file, state.saved);
  state.saved = undefined;
  const { sql, bind } = typeof call === 'string' ? { sql: call } : (call ?? {});
  if (typeof sql !== 'string') throw new Error('A call is SQL, or { sql, bind }.');
  return connected((db) => {
    // Every copy must draw the same numbers.
    const byte = () => Math.floor(task.random() * 256);
    const bytes = (length) => Uint8Array.from({ length }, byte);
    db.createFunction('random', (_) => new BigInt64Array(bytes(8).buffer)[0]);
    db.createFunction('randomblob', (_, length) => bytes(length));
    db.createFunction('caller', (_) => task.caller);
    const columns = [], rows = [];
    const callback = (row) => {
      if (rows.push(row) > rowsMax) throw new Error('Too many rows: add a LIMIT.');
    };
    db.transaction(() => db.exec({ sql, bind, columnNames: columns, callback }));
    return { columns, rows, changes: db.changes(true) };
  });
}

// Each call has a connection of its own, so the file is all the state there is.
function connected(use) {
  const db = new sqlite.oo1.DB(file);
  sqlite.capi.sqlite3_limit(db, sqlite.capi.SQLITE_LIMIT_ATTACHED, 0);
  try {
    return use(db);
  } catch (error) {
    throw new Error(error.message.replace(/^.*result code \\d+: /, ''));
  } finally {
    db.close();
  }
}

export const save = (state) =>
  state.saved ?? (sqlite && connected(sqlite.capi.sqlite3_js_db_export));
export const restore = (saved) => ({ saved });
`;

export const sql: AppSample = {
  id: 'sql',
  name: 'SQL database',
  about: 'One SQLite database that everyone here can query and change',
  code,
  library: '/samples/sqlite3.js',
  shared: { 'sqlite3.wasm': '/samples/sqlite3.wasm' },
};
