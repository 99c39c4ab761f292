import { useId } from 'react';
import { runtimes, type Runtime } from '../../../protocol/jobs/runtimes.ts';
import { runtimeForms } from '../draft/runtime-forms.ts';

/** Selects the runtime. The code written for the others is preserved. */
export function RuntimeField({
  runtime,
  onChange,
}: {
  runtime: Runtime;
  onChange: (runtime: Runtime) => void;
}) {
  const id = useId();
  return (
    <fieldset className="what-runs">
      <legend>Runtime</legend>
      <div>
        {runtimes.map((each) => (
          <label key={each}>
            <input
              type="radio"
              name={id}
              checked={each === runtime}
              onChange={() => onChange(each)}
            />
            {runtimeForms[each].choice}
          </label>
        ))}
      </div>
    </fieldset>
  );
}
