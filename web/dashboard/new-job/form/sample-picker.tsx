import { useState } from 'react';
import { descriptorOf } from '../../../client/api/runtimes.ts';
import { gallery } from '../../samples/gallery.ts';
import type { Sample } from '../../samples/sample.ts';
import { similarSentences } from '../../samples/similar-sentences.ts';
import { templates } from '../../samples/templates.ts';

const complete = [...gallery, similarSentences];

/** Offers minimal templates, and complete samples on real data. */
export function SamplePicker({
  pristine,
  onFill,
}: {
  pristine: boolean;
  onFill: (sample: Sample) => void;
}) {
  // Closes when a sample is picked, but never while the user is typing.
  const [open, setOpen] = useState(pristine);
  const list = (samples: readonly Sample[], label: string) => (
    <div className="start-row" role="group" aria-label={label}>
      <span className="h2">{label}</span>
      <div className="chips">
        {samples.map((sample) => (
          <button
            key={sample.id}
            type="button"
            className="chip"
            title={sample.about}
            onClick={() => {
              setOpen(false);
              onFill(sample);
            }}
          >
            {sample.name}
            {sample.runtime === undefined ? null : (
              <span className="mute"> {descriptorOf(sample.runtime).label}</span>
            )}
          </button>
        ))}
      </div>
    </div>
  );
  return (
    <details
      className="start-from"
      open={open}
      onToggle={(event) => setOpen(event.currentTarget.open)}
    >
      <summary>Start from a template or a sample</summary>
      {list(templates, 'Templates')}
      {list(complete, 'Samples')}
    </details>
  );
}

export const sampleById = (id: string | null): Sample | undefined =>
  [...complete, ...templates].find((sample) => sample.id === id);
