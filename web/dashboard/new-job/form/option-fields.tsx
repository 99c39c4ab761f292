// The optional fields of a job, and the options of a cloned job that have no field.
import { Section } from '../../components/section.tsx';
import type { Draft } from '../draft/draft.ts';
import { optionFields } from '../draft/option-draft.ts';

export function OptionFields({
  draft,
  wrong,
  onChange,
}: {
  draft: Draft;
  wrong: (field: string) => string | undefined;
  onChange: (part: Partial<Draft>) => void;
}) {
  const kept = Object.entries(draft.kept);
  const hasContent = kept.length > 0 || optionFields.some(({ key }) => draft[key] !== '');
  return (
    <Section
      className="field"
      title="Limits, priority, retention and seed (optional)"
      hasContent={hasContent}
    >
      <div className="option-fields">
        {optionFields.map(({ label, key, unit, placeholder, hint }) => {
          const error = wrong(label);
          const id = `job-${key}`;
          return (
            <div key={key} className="field">
              <label htmlFor={id}>{label}</label>
              <span className="with-unit">
                <input
                  id={id}
                  type="text"
                  inputMode={unit ? 'decimal' : 'text'}
                  autoComplete="off"
                  placeholder={placeholder}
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
      {kept.map(([name, value]) => (
        <p key={name} className="hint kept-option">
          As in the earlier job: <code>{`${name}: ${JSON.stringify(value)}`}</code>{' '}
          <button
            type="button"
            className="link"
            aria-label={`Remove ${name}`}
            onClick={() => onChange({ kept: Object.fromEntries(kept.filter(([n]) => n !== name)) })}
          >
            Remove
          </button>
        </p>
      ))}
    </Section>
  );
}
