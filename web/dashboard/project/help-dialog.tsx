// Asks a visitor of a job's page for consent to donate.
import { useState } from 'react';
import { sanitizeDisplayName } from '../../lib/identity/sanitize-display-name.ts';
import type { JobManifest } from '../../protocol/jobs/job-manifest.ts';
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import { Dialog } from '../components/dialog.tsx';
import { ErrorMessage } from '../components/form-fields.tsx';
import { RelayOnlyField } from '../donate/limits/relay-only-field.tsx';
import { WasmField } from '../donate/limits/wasm-field.tsx';
import { PrivacyDisclosure } from '../donate/privacy-disclosure.tsx';
import { NameField } from '../invitation/name-field.tsx';
import { TermsList } from '../invitation/terms-list.tsx';
import { termsOfLimits } from '../invitation/terms.ts';
import { AboutSite } from '../settings/about-site.tsx';
import { useCommand, useDeps } from '../shell/deps.ts';
import { otherProgramsNotice, useIdleDetection } from '../shell/idle-detection.ts';
import { startDonating } from '../shell/start-donating.ts';
import { helpsOthersAtFirst, limitsToHelp } from './help-choice.ts';
import { OthersField } from './others-field.tsx';

export function HelpDialog({
  manifest: { name: title, submitter },
  resources,
  onClose,
}: {
  manifest: JobManifest;
  resources: ResourceState;
  onClose: () => void;
}) {
  const deps = useDeps();
  const { name } = deps;
  const { limits, coresOfMachine } = resources;
  const [helpsOthers, setHelpsOthers] = useState(() => helpsOthersAtFirst(resources));
  const [nameText, setNameText] = useState(() => name.own());
  const otherPrograms = otherProgramsNotice[useIdleDetection()];
  const { run, busy, error } = useCommand();
  const start = () =>
    busy ||
    run(async () => {
      const change = limitsToHelp(submitter, limits, helpsOthers);
      if (sanitizeDisplayName(nameText) !== name.own()) name.choose(nameText);
      await startDonating(deps, change);
      onClose();
    });
  return (
    <Dialog title={`Help with “${title}”?`} onClose={onClose}>
      <p>
        This tab then runs the submitter’s code, which cannot see your files or other pages. You
        install nothing, and closing the tab stops it.
      </p>
      <TermsList terms={termsOfLimits(limits, coresOfMachine)} />
      <OthersField
        submitter={submitter}
        follow={limits.follow}
        on={helpsOthers}
        onChange={setHelpsOthers}
      />
      <WasmField />
      <NameField text={nameText} onChange={setNameText} onEnter={start} />
      <AboutSite />
      <div className="small-print sm mute">
        <p>
          {limits.whenBusy === 'yield' ? otherPrograms : ''} A donating tab may keep this device
          awake.
        </p>
        <details>
          <summary>What others see, such as your IP address</summary>
          <PrivacyDisclosure />
          <RelayOnlyField />
        </details>
      </div>
      <ErrorMessage>{error}</ErrorMessage>
      <div className="actions help-answers">
        <button type="button" className="btn ghost" onClick={onClose}>
          Not now
        </button>
        <button type="button" className="btn" aria-disabled={busy} onClick={start}>
          Start helping
        </button>
      </div>
    </Dialog>
  );
}
