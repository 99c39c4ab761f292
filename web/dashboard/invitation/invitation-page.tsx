// The page that an invite link opens. Until it is answered, a new tab connects to no network.
import { useState } from 'react';
import type { InviteAnswer } from '../../lib/identity/invite-link.ts';
import { sanitizeDisplayName } from '../../lib/identity/sanitize-display-name.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { RelayOnlyField } from '../donate/limits/relay-only-field.tsx';
import { PrivacyDisclosure } from '../donate/privacy-disclosure.tsx';
import { networkDisplayName } from '../formatting/network-names.ts';
import { AboutSite } from '../settings/about-site.tsx';
import { useCommand, useDeps } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import type { Invitation } from '../sources/profile-source.ts';
import { CauseClaim } from '../components/cause-claim.tsx';
import { NameField } from './name-field.tsx';
import { ReplacedLinkNotice } from './replaced-link-notice.tsx';
import { TermsList } from './terms-list.tsx';
import { termsOf } from './terms.ts';

export function InvitationPage({ invitation }: { invitation: Invitation }) {
  const { profile, name } = useDeps();
  const [nameText, setNameText] = useState(() => name.own(invitation.network.network));
  const { run, busy, error } = useCommand();
  const { network, known, inUse, isNewcomer } = invitation;
  const accept = async (answer: InviteAnswer | undefined) => {
    if (sanitizeDisplayName(nameText) !== name.own(network.network))
      name.choose(nameText, network.network);
    await profile.moveTo(network, answer);
  };
  const mainAnswer = inUse ? 'in-use' : 'idle';
  const button = (label: string, className: string, answer?: InviteAnswer) => (
    <button
      type="button"
      className={className}
      disabled={busy}
      onClick={() => run(() => accept(answer))}
    >
      {label}
    </button>
  );
  return (
    <main className="invitation">
      <p className="logo">
        <img src="/icons/lull.svg" alt="" width={22} height={22} />
        Lull
      </p>
      {/* Installed command lines press a dialog's only button that says "Join", and set their
          limits afterwards. So that button must not donate. */}
      <div className="card stack" role="dialog" aria-label="Invitation">
        <Heading title="Invitation">
          {network.name === ''
            ? 'You are invited to help'
            : `You are invited to help with “${network.name}”`}
        </Heading>
        <ReplacedLinkNotice networkKey={network.key} />
        <CauseClaim cause={network.cause} />
        <p>
          Lull lends this device’s idle time to other people’s computations, from this browser tab.
          They cannot see your files or other pages. You install nothing, and closing the tab stops
          it.
        </p>
        <TermsList terms={termsOf(invitation)} network={network.network} />
        <AboutSite />
        {isNewcomer ? null : (
          <Notice tone="dusk">
            This browser leaves {networkDisplayName(profile.network)}. Its Lull tabs reload, and
            lose any work that they have not sent yet. Your jobs there continue, and your data stays
            on this disk, but nobody can fetch it until you switch back in Settings.
          </Notice>
        )}
        <NameField
          text={nameText}
          onChange={setNameText}
          onEnter={() => busy || run(() => accept(mainAnswer))}
        />
        <ErrorMessage>{error}</ErrorMessage>
        {button(inUse ? 'Accept and donate while I work' : 'Accept and donate', 'btn', mainAnswer)}
        <div className="other-answers sm">
          {inUse ? button('Donate only while I am away', 'link', 'away') : null}
          {button('Join without donating', 'link', known ? 'never' : undefined)}
          <button type="button" className="link" onClick={() => profile.invite.refuse()}>
            No, thanks
          </button>
        </div>
      </div>
      <div className="small-print sm mute">
        <p>
          Anyone with this link can send jobs, so accept only if you know who sent it. A donating
          tab may keep this device awake.
        </p>
        <details>
          <summary>What others see, such as your IP address</summary>
          <PrivacyDisclosure />
          <RelayOnlyField />
        </details>
      </div>
    </main>
  );
}
