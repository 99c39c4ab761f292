import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { toJavaScript } from '../../../data/text/code/compile-module.ts';
import { sql } from './sql.ts';
import { sqliteLibrary, sqliteWasm } from './sqlite-files.ts';
import { whiteboard } from './whiteboard.ts';

type Exported = (...args: unknown[]) => unknown;

/** One replica of an app, with its own globals. */
function copyOf(code: string, saved?: unknown) {
  const globals = { TextDecoder, TextEncoder, URLSearchParams, Uint8Array, crypto, performance };
  const exported = runInNewContext(
    `${code.replaceAll(/^export /gm, '')}\n;(name) => eval(name)`,
    globals,
  ) as (name: string) => Exported;
  const state = saved === undefined ? {} : exported('restore')(saved);
  const task = {
    caller: 'ab',
    now: () => Date.UTC(2030, 0, 2),
    random: () => 0.25,
    read: sqliteWasm,
  };
  return {
    call: async (call: unknown) => exported('onCall')(call, state, task),
    save: () => exported('save')(state),
  };
}

const database = toJavaScript(sql.code) + (await sqliteLibrary());

test('a database call is atomic, and leaves no state outside the file', async () => {
  const { call } = copyOf(database);
  await call('create table notes (text unique); create temp table scratch (x)');
  expect(await call({ sql: 'insert into notes values (?)', bind: ["it's"] })).toMatchObject({
    changes: 1,
  });
  await expect(
    call("insert into notes values ('b'); insert into notes values ('b')"),
  ).rejects.toThrow(/^UNIQUE constraint/);
  expect(await call('select * from notes')).toEqual({
    columns: ['text'],
    rows: [["it's"]],
    changes: 0,
  });
  await expect(call('select * from scratch')).rejects.toThrow('no such table');
  await expect(call("attach 'other.db' as other")).rejects.toThrow('attached');
  await expect(
    call('with recursive n(i) as (select 1 union all select i from n) select * from n'),
  ).rejects.toThrow('add a LIMIT');
  await expect(call(null)).rejects.toThrow('A call is SQL');
});

test('a call returns the rows of each of its queries', async () => {
  const script = `create table t (x); -- it's; empty
    create trigger twice after insert on t when new.x = 'a;b' begin insert into t values (2); end;
    select x from t; insert into t values ('a;b'); /* ; */ select x as "y;" from t;`;
  expect(await copyOf(database).call(script)).toEqual({
    columns: ['x'],
    rows: [],
    changes: 2,
    more: [{ columns: ['y;'], rows: [['a;b'], [2]] }],
  });
});

test('a replica restored from a saved database stays equal to the original, including times and random numbers', async () => {
  const write = "insert into log values (date('now'), random(), randomblob(4), caller())";
  const first = copyOf(database);
  await first.call(`create table log (day, number, bytes, who); ${write}`);
  const second = copyOf(database, copyOf(database, first.save()).save());
  for (const copy of [first, second]) await copy.call(write);
  expect(second.save()).toEqual(first.save());
  expect(await second.call('select count(*), day, who from log group by day')).toMatchObject({
    rows: [[2, '2030-01-02', 'ab']],
  });
});

test('the whiteboard returns the strokes that a caller has not seen, and how many were wiped', async () => {
  const { call } = copyOf(toJavaScript(whiteboard.code));
  await call({ stroke: { pen: 0 } });
  expect(await call({ stroke: { pen: 1 }, seen: 1 })).toEqual({
    strokes: [{ pen: 1, number: 2 }],
    wiped: 0,
  });
  expect(await call({ wipe: true })).toEqual({ strokes: [], wiped: 2 });
});
