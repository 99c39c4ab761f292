import { useId, useState, type DragEvent } from 'react';
import { userMessageOf } from '../../shell/deps.ts';
import { bytes, plural } from '../../../data/text/format.ts';
import { onChosen, type PickedFile } from '../../components/choose-files.tsx';
import { droppedFiles } from '../files/dropped-files.ts';
import { inputIfPasted } from '../files/results-file.ts';
import { DownloadField } from './download-field.tsx';
import { EarlierInput } from './earlier-input.tsx';
import { InputFilesField } from './input-files-field.tsx';
import {
  chooseAgain,
  inputKinds,
  isEarlierKind,
  itemCount,
  type InputDraft,
  type InputKind,
} from '../draft/input-draft.ts';
import { inputFromFiles, filesMax } from '../files/input-from-files.ts';
import { JobResultsField } from './job-results-field.tsx';
import { TableField } from './table-field.tsx';
import { parsedTableOf, stillParsing, useLastParsedTable } from '../draft/parse-table.ts';

const kinds: Record<InputKind, { label: string; hint: string; placeholder: string }> = {
  lines: {
    label: 'Lines of text',
    hint: 'Each line is an item: your code is called once per line.',
    placeholder: 'one item\nper line',
  },
  table: {
    label: 'Table',
    hint: 'Each row is an item: an object with a value for each column.',
    placeholder: 'name\tdose\nAnna\t0.5',
  },
  files: {
    label: 'Multiple files',
    hint: 'Each file is an item, with its name and contents.',
    placeholder: '',
  },
  json: {
    label: 'JSON list',
    hint: 'Each element of the list is an item.',
    placeholder: '[{ "id": 1 }, { "id": 2 }]',
  },
  range: {
    label: 'Range of numbers',
    hint: 'Each number is an item. The end is exclusive: 0..1000 runs 0 to 999.',
    placeholder: '0..1000',
  },
  generator: {
    label: 'Generator',
    hint: 'TypeScript or JavaScript that yields items. It runs once, in this tab’s sandbox, and sees the arguments as args.',
    placeholder:
      'for (let a = 0; a < 10; a++)\n  for (let b = 0; b < 10; b++)\n    yield { a, b };',
  },
  file: {
    label: 'File',
    hint: 'Each line of the file is an item. Plain text in UTF-8, at most 1 GB.',
    placeholder: '',
  },
  object: {
    label: 'Stored object',
    hint: 'Each line of the object is an item. It is not uploaded again.',
    placeholder: 'link or 64-digit id from the Data page',
  },
  download: {
    label: 'Downloaded results',
    hint: 'Each result in a job’s JSON or NDJSON download is an item.',
    placeholder: '',
  },
  job: {
    label: 'An earlier job’s input',
    hint: 'It is copied as it is.',
    placeholder: '',
  },
  failed: {
    label: 'An earlier job’s failed items',
    hint: 'Only these are computed. The results form one table with the earlier ones.',
    placeholder: '',
  },
  results: {
    label: 'An earlier job’s results',
    hint: 'Each result is an item, exactly as it was returned.',
    placeholder: '',
  },
};
const chunksHint =
  'Each chunk is an item: your code gets its bytes as a Uint8Array. The last chunk may be shorter.';

/** The input type selector and its control. Files can be dropped on it whatever the type. */
export function InputField({
  draft,
  error: refusal,
  rows = 7,
  onChange,
}: {
  draft: InputDraft;
  error: string | undefined;
  /** The height of the textarea in lines. A range always has one. */
  rows?: number;
  onChange: (change: Partial<InputDraft>) => void;
}) {
  const id = useId();
  const [over, setOver] = useState(false);
  const { kind } = draft;
  useLastParsedTable();
  // Other refusals last until the next edit, but this one ends by itself.
  const isOutdated = refusal === stillParsing.message && parsedTableOf(draft) !== stillParsing;
  const error = isOutdated ? undefined : refusal;
  const items = itemCount(draft);
  const [readError, setReadError] = useState('');
  const missing = draft.missing[kind];
  const problem = error ?? (readError || (missing && chooseAgain(missing)));
  const take = async (picked: readonly PickedFile[] | Promise<readonly PickedFile[]>) => {
    setReadError('');
    try {
      onChange(await inputFromFiles(draft, await picked));
    } catch (error) {
      setReadError(userMessageOf(error));
    }
  };
  const write = (text: string) => {
    setReadError('');
    try {
      onChange(
        (kind === 'json' && inputIfPasted(text)) || { text: { ...draft.text, [kind]: text } },
      );
    } catch (error) {
      setReadError(userMessageOf(error));
    }
  };
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    void take(droppedFiles(event.dataTransfer, filesMax));
  };
  const shared = { id, 'aria-invalid': error !== undefined, 'aria-describedby': `${id}-hint` };
  return (
    <div
      className={over ? 'field input-field over' : 'field input-field'}
      onDragOver={(event) => {
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={() => setOver(false)}
      onDrop={drop}
    >
      <label htmlFor={`${id}-kind`}>Input type</label>
      <select
        id={`${id}-kind`}
        value={kind}
        onChange={(event) => onChange({ kind: event.target.value as InputKind })}
      >
        {inputKinds
          .filter((each) => !isEarlierKind(each) || draft.text[each] !== '')
          .map((each) => (
            <option key={each} value={each}>
              {kinds[each].label}
            </option>
          ))}
      </select>
      <label htmlFor={id}>
        {kind === 'file' ? 'Input file' : kind === 'files' ? 'Input files' : 'Input'}
      </label>
      {kind === 'results' ? (
        <JobResultsField id={id} job={draft.text.results} />
      ) : isEarlierKind(kind) ? (
        <EarlierInput id={id} job={draft.text[kind]} failed={kind === 'failed'} />
      ) : kind === 'files' ? (
        <InputFilesField
          control={shared}
          files={draft.itemFiles}
          onFiles={(itemFiles) => onChange({ itemFiles })}
          onPick={(picked) => void take(picked)}
        />
      ) : kind === 'download' ? (
        <DownloadField
          control={shared}
          download={draft.download}
          onPick={(picked) => void take(picked)}
        />
      ) : kind === 'table' ? (
        <TableField
          control={shared}
          draft={draft}
          rows={rows}
          placeholder={kinds.table.placeholder}
          onChange={onChange}
          onPick={(picked) => void take(picked)}
        />
      ) : kind === 'file' ? (
        <div className="drop">
          <input
            {...shared}
            type="file"
            {...(draft.split === 'lines' && {
              accept: 'text/*,.txt,.csv,.tsv,.jsonl,.ndjson,.log,.md',
            })}
            onChange={onChosen(([picked]) => onChange({ file: picked!.file }))}
          />
          <span>
            {draft.file === null
              ? 'or drop one here'
              : `${draft.file.name} · ${bytes(draft.file.size)}`}
          </span>
        </div>
      ) : (
        <textarea
          {...shared}
          className="code"
          rows={kind === 'range' ? 1 : kind === 'object' ? 2 : rows}
          value={draft.text[kind]}
          placeholder={kinds[kind].placeholder}
          spellCheck={false}
          wrap="off"
          onChange={(event) => write(event.target.value)}
        />
      )}
      {kind === 'file' || kind === 'object' ? (
        <div className="split" role="radiogroup" aria-label="Split into">
          <label>
            <input
              type="radio"
              name={`${id}-split`}
              checked={draft.split === 'lines'}
              onChange={() => onChange({ split: 'lines' })}
            />{' '}
            lines
          </label>
          <label>
            <input
              type="radio"
              name={`${id}-split`}
              checked={draft.split === 'chunks'}
              onChange={() => onChange({ split: 'chunks' })}
            />{' '}
            chunks of
          </label>
          <input
            type="text"
            inputMode="numeric"
            aria-label="Chunk size in kB"
            value={draft.chunkKiB}
            disabled={draft.split === 'lines'}
            onChange={(event) => onChange({ chunkKiB: event.target.value })}
          />{' '}
          kB
        </div>
      ) : null}
      <span id={`${id}-hint`} className={problem === undefined ? 'hint' : 'hint wrong'}>
        {problem ??
          `${(kind === 'file' || kind === 'object') && draft.split === 'chunks' ? chunksHint : kinds[kind].hint}${items === null ? '' : ` That is ${plural(items, 'item')}.`}`}
      </span>
    </div>
  );
}
