import { useId } from 'react';
import type { TableOptions } from '../../text/table-options.ts';
import type { TableSummary } from '../../text/table-summary.ts';
import type { AskedQuestion } from '../../text/table.ts';
import { bytes, plural } from '../view/format.ts';
import { chosenFiles } from './dropped-files.ts';
import type { Control } from './files-field.tsx';
import { isBlank, type InputDraft } from './input-draft.ts';
import { TablePreview } from './table-preview.tsx';
import { stillReading, useTable } from './table-reading.ts';
import type { GivenFile } from './take-files.ts';

const accepted = '.csv,.tsv,.tab,.txt,text/csv,text/tab-separated-values,text/plain';

/** A file or pasted rows, and what they were taken for: all of it can be corrected here, before anything runs. */
export function TableField({
  control,
  draft,
  rows,
  placeholder,
  onChange,
  onGiven,
}: {
  control: Control;
  draft: InputDraft;
  rows: number;
  placeholder: string;
  onChange: (change: Partial<InputDraft>) => void;
  onGiven: (given: Promise<readonly GivenFile[]>) => void;
}) {
  const { tableFile, text, tableOptions } = draft;
  const read = useTable(draft);
  const table = isBlank(draft) ? null : read;
  const open = table === null || 'sentence' in table ? undefined : table.questions.find(({ answered }) => !answered);
  const isWrong = control['aria-invalid'];
  // Whoever submits too early is led to what is wrong.
  const named = { ...control, 'aria-invalid': isWrong && open === undefined };
  const isSet = Object.entries(tableOptions).some(([option, value]) => option !== 'encoding' && value !== undefined);
  const take = (input: HTMLInputElement) => {
    const chosen = chosenFiles(input.files ?? []);
    // The same may be chosen again.
    input.value = '';
    if (chosen.length > 0) onGiven(Promise.resolve(chosen));
  };
  const say = (option: TableOptions) => onChange({ tableOptions: { ...tableOptions, ...option } });
  return (
    <div className="table-field">
      {tableFile === null ? (
        <>
          <textarea
            {...named}
            className="code"
            rows={Math.min(rows, 5)}
            value={text.table}
            placeholder={placeholder}
            spellCheck={false}
            wrap="off"
            onChange={(event) => onChange({ text: { ...text, table: event.target.value } })}
          />
          <div className="drop">
            <input type="file" aria-label="A file with a table" accept={accepted} onChange={({ currentTarget }) => take(currentTarget)} />
            <span>or drop a CSV or TSV here, or paste rows above</span>
          </div>
        </>
      ) : (
        <div className="table-file">
          <span>
            <b>{tableFile.name}</b> <span className="mute">{bytes(tableFile.bytes.length)}</span>
          </span>
          <span className="actions">
            <input {...named} type="file" accept={accepted} onChange={({ currentTarget }) => take(currentTarget)} />
            <button type="button" className="btn ghost small" onClick={() => onChange({ tableFile: null, tableOptions: {} })}>
              Paste rows instead
            </button>
          </span>
        </div>
      )}
      {table === null ? null : table === stillReading ? (
        <p className="sm mute" role="status">
          {stillReading.sentence}
        </p>
      ) : 'sentence' in table ? (
        <p className="sm wrong" role="alert">
          {table.sentence}{' '}
          {!isSet ? null : (
            <button type="button" className="link" onClick={() => onChange({ tableOptions: { encoding: tableOptions.encoding } })}>
              Take back what was set here
            </button>
          )}
        </p>
      ) : (
        <>
          {table.questions.map((question) => (
            <Asked key={question.option} question={question} isWrong={isWrong && question === open} options={tableOptions} onSay={say} />
          ))}
          <Settings table={table} onSay={say} />
          <TablePreview table={table} options={tableOptions} onSay={say} />
        </>
      )}
    </div>
  );
}

/** What only a person can know. It stays when it is answered, so that the answer can be changed. */
function Asked({
  question,
  isWrong,
  options,
  onSay,
}: {
  question: AskedQuestion;
  isWrong: boolean;
  options: TableOptions;
  onSay: (option: TableOptions) => void;
}) {
  const name = useId();
  const said = JSON.stringify(options[question.option]);
  return (
    <fieldset className={question.answered ? 'asked' : 'asked open'}>
      <legend>{question.sentence}</legend>
      {question.choices.map(({ value, words }) => (
        <label key={words}>
          <input
            type="radio"
            name={name}
            data-wrong={isWrong}
            checked={said === JSON.stringify(value)}
            onChange={() => onSay({ [question.option]: value })}
          />{' '}
          {words}
        </label>
      ))}
    </fieldset>
  );
}

const separatorWords = { ',': 'comma', ';': 'semicolon', '\t': 'tab', '|': 'bar |' } as const;
/** Names stand further down in no table that a person would read. */
const headerRowMax = 12;

function Settings({ table, onSay }: { table: TableSummary; onSay: (option: TableOptions) => void }) {
  const { taken, questions, fileRows } = table;
  const isAsked = (option: AskedQuestion['option']) => questions.some((question) => question.option === option);
  const headers = Array.from({ length: Math.min(fileRows, Math.max(headerRowMax, taken.header)) }, (_, i) => i + 1);
  return (
    <div className="table-settings sm">
      <label>
        Names of columns{' '}
        <select value={taken.header} onChange={({ target }) => onSay({ header: Number(target.value), skip: undefined, types: undefined })}>
          {headers.map((row) => (
            <option key={row} value={row}>
              in row {row}
            </option>
          ))}
          <option value={0}>none</option>
        </select>
      </label>
      <label>
        Separator{' '}
        <select
          value={taken.separator}
          onChange={({ target }) =>
            onSay({ separator: target.value as keyof typeof separatorWords, header: undefined, skip: undefined, types: undefined })
          }
        >
          {Object.entries(separatorWords).map(([separator, words]) => (
            <option key={separator} value={separator}>
              {words}
            </option>
          ))}
        </select>
      </label>
      {isAsked('decimal') ? null : (
        <label>
          Decimal sign{' '}
          <select value={taken.decimal} onChange={({ target }) => onSay({ decimal: target.value as '.' | ',' })}>
            <option value=".">point</option>
            <option value=",">comma</option>
          </select>
        </label>
      )}
      {taken.encoding === 'utf-8' || isAsked('encoding') ? null : <span className="mute">Encoding: {taken.encoding.toUpperCase()}</span>}
      <span className="mute" aria-live="polite">
        {plural(table.dataRows, 'row')}, {plural(table.columns.length, 'column')}
      </span>
    </div>
  );
}
