// The optional fields of a job: limits, priority, retention and seed.
import { jobLifeMsDefault, jobLifeMsMax } from '../../../kernel/limits.ts';
import { dayMs, type Draft, type OptionField } from '../draft/draft.ts';

interface Option {
  readonly field: OptionField;
  readonly key: 'totalMinutes' | 'itemMinutes' | 'memoryMiB' | 'priority' | 'keepDays' | 'seed';
  readonly unit: string;
  readonly usual: string;
  readonly hint: string;
}

const options: readonly Option[] = [
  {
    field: 'Item timeout',
    key: 'itemMinutes',
    unit: 'min',
    usual: '1',
    hint: 'An item that takes longer fails and is retried elsewhere.',
  },
  {
    field: 'Time limit',
    key: 'totalMinutes',
    unit: 'min',
    usual: 'none',
    hint: 'CPU time for the whole job. At the limit, the job ends with its results so far.',
  },
  {
    field: 'Memory',
    key: 'memoryMiB',
    unit: 'MiB',
    usual: '1024',
    hint: 'The WebAssembly memory limit. Donors who allow less do not run the job.',
  },
  {
    field: 'Priority',
    key: 'priority',
    unit: '',
    usual: '0',
    hint: 'From -100 to 100. Among your own jobs, higher runs first.',
  },
  {
    field: 'Retention',
    key: 'keepDays',
    unit: 'days',
    usual: String(jobLifeMsDefault / dayMs),
    hint: `The job and its results are then deleted everywhere. ${jobLifeMsMax / dayMs} days at most.`,
  },
  {
    field: 'Seed',
    key: 'seed',
    unit: '',
    usual: 'none',
    hint: 'An integer or text. The same seed gives the same random numbers in every run.',
  },
];

export function OptionFields({
  draft,
  wrong,
  onChange,
}: {
  draft: Draft;
  wrong: (field: OptionField) => string | undefined;
  onChange: (part: Partial<Draft>) => void;
}) {
  const isOpen = options.some(({ field, key }) => draft[key] !== '' || wrong(field) !== undefined);
  return (
    <details className="field" open={isOpen}>
      <summary>Limits, priority, retention and seed (optional)</summary>
      <div className="option-fields">
        {options.map(({ field, key, unit, usual, hint }) => {
          const error = wrong(field);
          const id = `job-${key}`;
          return (
            <div key={key} className="field">
              <label htmlFor={id}>{field}</label>
              <span className="with-unit">
                <input
                  id={id}
                  type="text"
                  inputMode={key === 'priority' || key === 'seed' ? 'text' : 'decimal'}
                  autoComplete="off"
                  placeholder={usual}
                  value={draft[key]}
                  aria-invalid={error !== undefined}
                  aria-describedby={`${id}-hint`}
                  onChange={(event) => onChange({ [key]: event.target.value })}
                />
                <span className="mute sm">{unit}</span>
              </span>
              <span id={`${id}-hint`} className={error === undefined ? 'hint' : 'hint wrong'}>
                {error ?? hint}
              </span>
            </div>
          );
        })}
      </div>
    </details>
  );
}
