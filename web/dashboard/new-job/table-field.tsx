import { useId } from 'react';
import { separatorNames, separators, type Separator } from '../../text/separators.ts';
import type { TableOptions } from '../../text/table-options.ts';
import type { TableSummary, Unreadable } from '../../text/table-summary.ts';
import type { AskedQuestion } from '../../text/table.ts';
import { bytes, plural } from '../view/format.ts';
import { chosenFiles } from './dropped-files.ts';
import type { Control } from './files-field.tsx';
import { isBlank, type InputDraft } from './input-draft.ts';
import { TablePreview } from './table-preview.tsx';
import { stillReading, useTable } from './table-reading.ts';
import type { GivenFile } from './take-files.ts';

const accepted = '.csv,.tsv,.tab,.txt,.xlsx,.xlsm,text/csv,text/tab-separated-values,text/plain';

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
  const questions = table === null ? [] : questionsOf(table);
  const open = questions.find(({ answered }) => !answered);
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
  // Rows and types that were set for one sheet mean nothing in another.
  const say = (option: TableOptions) => onChange({ tableOptions: 'sheet' in option ? option : { ...tableOptions, ...option } });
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
            <span>or drop a CSV, TSV or .xlsx file here, or paste rows above</span>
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
      {questions.map((question) => (
        <Asked key={question.option} question={question} isWrong={isWrong && question === open} options={tableOptions} onSay={say} />
      ))}
      {table === null || 'question' in table ? null : table === stillReading ? (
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
          <Settings table={table} onSay={say} />
          <TablePreview table={table} options={tableOptions} onSay={say} />
          {table.notes.length === 0 ? null : (
            <ul className="table-notes sm" aria-label="Notes on the table">
              {table.notes.map((note) => (
                <li key={note}>{note}</li>
              ))}
            </ul>
          )}
        </>
      )}
    </div>
  );
}

function questionsOf(table: TableSummary | Unreadable): readonly AskedQuestion[] {
  if (!('sentence' in table)) return table.questions;
  return table.question === undefined ? [] : [{ ...table.question, answered: false }];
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
      {taken.sheet !== undefined || isAsked('separator') ? null : (
        <label>
          Separator{' '}
          <select
            value={taken.separator}
            onChange={({ target }) => onSay({ separator: target.value as Separator, header: undefined, skip: undefined, types: undefined })}
          >
            {separators.map((separator) => (
              <option key={separator} value={separator}>
                {separatorNames[separator]}
              </option>
            ))}
          </select>
        </label>
      )}
      {taken.sheet !== undefined || isAsked('decimal') ? null : (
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
