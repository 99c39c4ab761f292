import type { AppSample } from './app-sample.ts';

const code = `import type { CallTask } from 'lull';

type Call = string | { sql?: string; bind?: unknown } | null;
type State = { saved?: Uint8Array };
// Lull appends SQLite to this code. Its API: https://sqlite.org/wasm
declare function loadSqlite(wasm: Uint8Array, now: () => number): Promise<any>;

const file = '/shared.db';
const rowsMax = 10_000;
let sqlite: any, now: number;

// A call is SQL, or { sql, bind }. All its statements count, or none.
export async function onCall(call: Call, state: State, task: CallTask) {
  now = task.now();
  sqlite ??= await loadSqlite(await task.read('sqlite3.wasm'), () => now);
  if (state.saved?.length) sqlite.capi.sqlite3_js_posix_create_file(file, state.saved);
  state.saved = undefined;
  const { sql, bind } = typeof call === 'string' ? { sql: call } : (call ?? {});
  if (typeof sql !== 'string') throw new Error('A call is SQL, or { sql, bind }.');
  return connected((db) => {
    // Every copy must draw the same numbers.
    const byte = () => Math.floor(task.random() * 256);
    const bytes = (length: number) => Uint8Array.from({ length }, byte);
    db.createFunction('random', (_: number) => new BigInt64Array(bytes(8).buffer)[0]);
    db.createFunction('randomblob', (_: number, length: number) => bytes(length));
    db.createFunction('caller', (_: number) => task.caller);
    let rowCount = 0;
    const run = (statement: string) => {
      const columns: string[] = [], rows: unknown[][] = [];
      const callback = (row: unknown[]) => {
        if (++rowCount > rowsMax) throw new Error('Too many rows: add a LIMIT.');
        rows.push(row);
      };
      db.exec({ sql: statement, bind, columnNames: columns, callback });
      return columns.length > 0 ? [{ columns, rows }] : [];
    };
    const [first, ...more] = db.transaction(() => statementsOf(sql).flatMap(run));
    const changes = db.changes(true);
    return { columns: [], rows: [], ...first, changes, ...(more.length > 0 && { more }) };
  });
}

// exec() returns the rows of only one statement, so each runs by itself.
function statementsOf(sql: string): string[] {
  const statements: string[] = [];
  let from = 0;
  for (const { 0: token, index } of sql.matchAll(/'[^']*'|"[^"]*"|--.*|\\/\\*[^]*?\\*\\/|;/g))
    if (token === ';' && sqlite.capi.sqlite3_complete(sql.slice(from, index + 1)))
      statements.push(sql.slice(from, (from = index + 1)));
  return [...statements, sql.slice(from)].filter((statement) => statement !== '');
}

// Each call has a connection of its own, so the file is all the state there is.
function connected<T>(use: (db: any) => T): T {
  const db = new sqlite.oo1.DB(file);
  sqlite.capi.sqlite3_limit(db, sqlite.capi.SQLITE_LIMIT_ATTACHED, 0);
  try {
    return use(db);
  } catch (error) {
    throw new Error((error as Error).message.replace(/^.*result code \\d+: /, ''));
  } finally {
    db.close();
  }
}

export const save = (state: State) =>
  state.saved ?? (sqlite && connected(sqlite.capi.sqlite3_js_db_export));
export const restore = (saved: Uint8Array): State => ({ saved });
`;

export const sql: AppSample = {
  id: 'sql',
  name: 'SQL database',
  about: 'One SQLite database that you and your guests can query and change',
  code,
  library: '/samples/sqlite3.js',
  shared: { 'sqlite3.wasm': '/samples/sqlite3.wasm' },
};
