// The UI of the SQL sample. Any app may select this UI, so responses are validated.
import * as v from 'valibot';
import type { App } from '../../client/api/app-types.ts';
import { plural, formatInline } from '../../data/text/format.ts';
import { CallsCard, type CallSuggestion } from './calls-card.tsx';
import { PlainResponse } from './line-prompt.tsx';

const rowsShownMax = 200;
const columnsShownMax = 100;
const tablesShownMax = 20;
const tableSchema = v.object({ columns: v.array(v.string()), rows: v.array(v.array(v.unknown())) });
const responseSchema = v.object({
  ...tableSchema.entries,
  changes: v.number(),
  more: v.optional(v.array(tableSchema)),
});

const suggestions: readonly CallSuggestion[] = [
  {
    label: 'Create a table',
    line: 'create table notes (id integer primary key, text, at default current_timestamp)',
  },
  { label: 'Add a row', line: "insert into notes (text) values ('Hello, everybody')" },
  { label: 'Read the table', line: 'select * from notes' },
  { label: 'List tables', line: "select name, sql from sqlite_schema where type = 'table'" },
];

export const SqlPrompt = ({ app }: { app: App }) => (
  <CallsCard
    label="SQL"
    help="Everybody on this page works on the same database. Each call is one transaction."
    suggestions={suggestions}
    send={async (line) => <SqlResponse answer={await app.call(line)} />}
  />
);

function SqlResponse({ answer }: { answer: unknown }) {
  if (!v.is(responseSchema, answer)) return <PlainResponse answer={answer} />;
  const { changes, more = [] } = answer;
  const tables = [answer, ...more].filter(({ columns }) => columns.length > 0);
  return (
    <>
      {tables.slice(0, tablesShownMax).map((table, at) => (
        <Rows key={at} table={table} />
      ))}
      {tables.length > tablesShownMax ? (
        <p className="mute">
          The first {tablesShownMax} of {plural(tables.length, 'table')}
        </p>
      ) : null}
      {changes > 0 ? <p className="mute">{plural(changes, 'row')} changed.</p> : null}
      {changes === 0 && tables.length === 0 ? <p className="mute">Done.</p> : null}
    </>
  );
}

function Rows({ table }: { table: v.InferOutput<typeof tableSchema> }) {
  const { rows } = table;
  const columns = table.columns.slice(0, columnsShownMax);
  return (
    <>
      <table className="compact">
        <thead>
          <tr>
            {columns.map((name, at) => (
              <th key={at} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, rowsShownMax).map((row, number) => (
            <tr key={number}>
              {columns.map((_, at) => (
                <Cell key={at} value={row[at]} />
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <p className="mute">
        {rows.length > rowsShownMax ? `The first ${rowsShownMax} of ` : ''}
        {plural(rows.length, 'row')}
      </p>
    </>
  );
}

function Cell({ value }: { value: unknown }) {
  if (value === null) return <td className="mute">NULL</td>;
  return (
    <td>
      {typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint'
        ? value
        : formatInline(value)}
    </td>
  );
}
