import { useId } from 'react';
import { separatorNames, separators, type Separator } from '../../../data/text/table/separators.ts';
import type { TableOptions } from '../../../data/text/table/options.ts';
import type { TableSummary, UnreadableTable } from '../../../data/text/table/summary.ts';
import type { ReportedQuestion } from '../../../data/text/table/read-table.ts';
import { bytes, plural } from '../../../data/text/format.ts';
import { onChosen, type PickedFile } from '../../components/choose-files.tsx';
import type { ControlProps } from './input-files-field.tsx';
import { isBlank, localFilesOf, type InputDraft } from '../draft/input-draft.ts';
import { TablePreview } from './table-preview.tsx';
import { optionsAfterEdit } from '../draft/table-edit.ts';
import { stillParsing, useTable } from '../draft/parse-table.ts';

const accepted = '.csv,.tsv,.tab,.txt,.xlsx,.xlsm,text/csv,text/tab-separated-values,text/plain';

/**
 * A table from a file or pasted rows, with controls to correct how it was parsed before anything
 * runs.
 */
export function TableField({
  control,
  draft,
  rows,
  placeholder,
  onChange,
  onPick,
}: {
  control: ControlProps;
  draft: InputDraft;
  rows: number;
  placeholder: string;
  onChange: (change: Partial<InputDraft>) => void;
  onPick: (picked: readonly PickedFile[]) => void;
}) {
  const { text, tableOptions } = draft;
  const file = localFilesOf(draft);
  const read = useTable(draft);
  const table = isBlank(draft) || draft.missing.table !== undefined ? null : read;
  const questions = table === null ? [] : questionsOf(table);
  const open = questions.find(({ answered }) => !answered);
  const isWrong = control['aria-invalid'];
  // While a question is open, a failed submit focuses the question instead.
  const named = { ...control, 'aria-invalid': isWrong && open === undefined };
  const isSet = Object.entries(tableOptions).some(
    ([option, value]) => option !== 'encoding' && value !== undefined,
  );
  const take = onChosen(onPick);
  // Row and type options of one sheet do not apply to another.
  const setOptions = (option: TableOptions) =>
    onChange({ tableOptions: 'sheet' in option ? option : { ...tableOptions, ...option } });
  return (
    <div className="table-field">
      {file === undefined ? (
        <>
          <textarea
            {...named}
            className="code"
            rows={Math.min(rows, 5)}
            value={text.table}
            placeholder={placeholder}
            spellCheck={false}
            wrap="off"
            onChange={({ target: { value } }) =>
              onChange({
                text: { ...text, table: value },
                tableOptions: optionsAfterEdit(text.table, value, tableOptions),
              })
            }
          />
          <div className="drop">
            <input type="file" aria-label="Table file" accept={accepted} onChange={take} />
            <span>or drop a CSV, TSV or .xlsx file here, or paste rows above</span>
          </div>
        </>
      ) : (
        <div className="table-file">
          <span>
            <b>{file.name}</b> <span className="mute">{bytes(file.bytes)}</span>
          </span>
          <span className="actions">
            <input {...named} type="file" accept={accepted} onChange={take} />
            <button
              type="button"
              className="btn ghost small"
              onClick={() => onChange({ tableFile: null, tableOptions: {} })}
            >
              Paste rows instead
            </button>
          </span>
        </div>
      )}
      {questions.map((question) => (
        <TableQuestion
          key={question.option}
          question={question}
          isWrong={isWrong && question === open}
          options={tableOptions}
          onOptions={setOptions}
        />
      ))}
      {table === null || 'question' in table ? null : table === stillParsing ? (
        <p className="sm mute" role="status">
          {stillParsing.message}
        </p>
      ) : 'message' in table ? (
        <p className="sm wrong" role="alert">
          {table.message}{' '}
          {!isSet ? null : (
            <button
              type="button"
              className="link"
              onClick={() => onChange({ tableOptions: { encoding: tableOptions.encoding } })}
            >
              Reset the table settings
            </button>
          )}
        </p>
      ) : (
        <>
          <TableSettings table={table} onOptions={setOptions} />
          <TablePreview table={table} options={tableOptions} onOptions={setOptions} />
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

function questionsOf(table: TableSummary | UnreadableTable): readonly ReportedQuestion[] {
  if (!('message' in table)) return table.questions;
  return table.question === undefined ? [] : [{ ...table.question, answered: false }];
}

/**
 * A question that the parser cannot decide. It stays visible once answered, so that the answer can
 * be changed.
 */
function TableQuestion({
  question,
  isWrong,
  options,
  onOptions,
}: {
  question: ReportedQuestion;
  isWrong: boolean;
  options: TableOptions;
  onOptions: (option: TableOptions) => void;
}) {
  const name = useId();
  const selected = JSON.stringify(options[question.option]);
  return (
    <fieldset className={question.answered ? 'asked' : 'asked open'}>
      <legend>{question.message}</legend>
      {question.choices.map(({ value, words }) => (
        <label key={words}>
          <input
            type="radio"
            name={name}
            data-wrong={isWrong}
            checked={selected === JSON.stringify(value)}
            onChange={() => onOptions({ [question.option]: value })}
          />{' '}
          {words}
        </label>
      ))}
    </fieldset>
  );
}

/** No realistic table has its header further down. */
const headerRowMax = 12;

function TableSettings({
  table,
  onOptions,
}: {
  table: TableSummary;
  onOptions: (option: TableOptions) => void;
}) {
  const { taken, questions, fileRows } = table;
  const hasQuestion = (option: ReportedQuestion['option']) =>
    questions.some((question) => question.option === option);
  const headers = Array.from(
    { length: Math.min(fileRows, Math.max(headerRowMax, taken.header)) },
    (_, i) => i + 1,
  );
  return (
    <div className="table-settings sm">
      <label>
        Header{' '}
        <select
          value={taken.header}
          onChange={({ target }) =>
            onOptions({ header: Number(target.value), skip: undefined, types: undefined })
          }
        >
          {headers.map((row) => (
            <option key={row} value={row}>
              in row {row}
            </option>
          ))}
          <option value={0}>none</option>
        </select>
      </label>
      {taken.sheet !== undefined || hasQuestion('separator') ? null : (
        <label>
          Separator{' '}
          <select
            value={taken.separator}
            onChange={({ target }) =>
              onOptions({
                separator: target.value as Separator,
                header: undefined,
                skip: undefined,
                types: undefined,
              })
            }
          >
            {separators.map((separator) => (
              <option key={separator} value={separator}>
                {separatorNames[separator]}
              </option>
            ))}
          </select>
        </label>
      )}
      {taken.sheet !== undefined || hasQuestion('decimal') ? null : (
        <label>
          Decimal sign{' '}
          <select
            value={taken.decimal}
            onChange={({ target }) => onOptions({ decimal: target.value as '.' | ',' })}
          >
            <option value=".">point</option>
            <option value=",">comma</option>
          </select>
        </label>
      )}
      {taken.encoding === 'utf-8' || hasQuestion('encoding') ? null : (
        <span className="mute">Encoding: {taken.encoding.toUpperCase()}</span>
      )}
      <span className="mute" aria-live="polite">
        {plural(table.dataRows, 'row')}, {plural(table.columns.length, 'column')}
      </span>
    </div>
  );
}
